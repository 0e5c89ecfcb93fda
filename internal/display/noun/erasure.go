package noun

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

// This file has the messages that follow the erasure of a person's name from the cluster.

// ScheduledBackupsNote says where an erased name remains, besides the backups that the cluster lists. The current
// settings can't rule these out, because a node may have had different settings earlier.
const ScheduledBackupsNote = "Scheduled backups still contain the name, on each node and in the directory that " +
	"the node copies them to. They are deleted after five weeks, as long as the node keeps writing new ones. " +
	"Copies made by a node's copy command remain until you delete them."

// HostedBackupsNote explains the remaining backups to a hosted customer's administrator, who has no access to
// the nodes.
const HostedBackupsNote = "The license servers erase the name from their disks automatically. " +
	"Backups and exports still contain it until the operator of this cluster deletes them."

// SameNameWarning warns an operator that several hosted customers have a user with the name to be erased.
func SameNameWarning(customers []string) string {
	return fmt.Sprintf("This erases the name for %d hosted customers, "+
		"and it may belong to a different person at each: %s.",
		len(customers), strings.Join(customers, ", "))
}

// KeptHostNote says where the host of an erased person is still listed.
func KeptHostNote(x apiv1.KeptMachine) string {
	return fmt.Sprintf("Their host %s stays in %s %s, because it may affect who gets a seat. "+
		"Remove it there if you no longer need it. The audit trail keeps it in the history of that %[2]s.",
		x.Machine, x.Kind, x.Name)
}
