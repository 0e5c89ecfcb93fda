package noun

import (
	"fmt"
	"strings"

	"github.com/licet/licet/api/apiv1"
)

// ScheduledBackups says where a forgotten name outlasts the backups that the cluster lists. Today's settings can't rule
// these out, as a node may have had others.
const ScheduledBackups = "Scheduled backups keep the name, on each server and in the directory that it copies them to. " +
	"They go after five weeks, as long as the server writes new ones. Copies that its copy command made stay until you delete them."

// HostsBackups says the same to a customer's administrator, who has no part in the servers.
const HostsBackups = "The servers clear their disks by themselves. Backups and exports keep the name until whoever runs this cluster deletes them."

// Namesakes warns an operator that a name means people of several hosted customers.
func Namesakes(customers []string) string {
	return fmt.Sprintf("This takes the name from %d hosted customers, who may each mean somebody else by it: %s.", len(customers), strings.Join(customers, ", "))
}

// KeptMachine says where the machine of a forgotten person stays.
func KeptMachine(x apiv1.KeptMachine) string {
	return fmt.Sprintf("Their machine %s stays in %s %s, because it may decide who gets a seat. Take it out there if you no longer need it. "+
		"The audit trail keeps it in the changes of that %[2]s.", x.Machine, x.Kind, x.Name)
}
