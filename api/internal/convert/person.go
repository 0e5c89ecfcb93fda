package convert

import (
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
)

// BlockChange replaces the ids of instances and tokens with their names.
func BlockChange(v *fsm.View, name string, change *fsmpb.BlockChanged) apiv1.BlockChange {
	out := apiv1.BlockChange{
		Name:        name,
		Customer:    v.Customer(),
		Leases:      change.GetLeases(),
		Tickets:     change.GetTickets(),
		Pools:       change.GetUnreserved(),
		FormerStart: OptionalTime(change.GetFormerStartsMs()),
		Instances:   InstanceNames(v, change.GetInstances()),
		Tokens:      TokenNames(v, change.GetTokens()),
	}
	for _, id := range change.GetKeptLeases() {
		if lease, refusal := v.Lease(id); refusal == nil {
			out.KeptLeases = append(out.KeptLeases, Lease(lease))
		}
	}
	return out
}

// InstanceNames returns the names of those instances that still exist.
func InstanceNames(v *fsm.View, serials []uint64) (list []string) {
	for _, serial := range serials {
		if instance, refusal := v.Instance(serial); refusal == nil {
			list = append(list, instance.Name)
		}
	}
	return list
}

// TokenNames returns the names of tokens, even of revoked ones.
func TokenNames(v *fsm.View, ids []uint64) (list []string) {
	for _, id := range ids {
		if token := v.TokenEvenIfRevoked(id); token != nil {
			list = append(list, token.Name)
		}
	}
	return list
}
