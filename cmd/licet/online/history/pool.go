package history

import (
	"encoding/json"

	"github.com/licet/licet/admin/pooldef"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/display/noun"
)

// OfPool is `licet pool show --history`.
func OfPool(s *command.Session, pool string) error {
	if s.OutputFormat() == command.OutputYAML {
		return s.Usagef("--history can't be printed as yaml; use -o json")
	}

	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.PoolHistory], error) {
		answer, err := pooldef.History(s.Ctx(), c, pool, 0, o...)
		if err == nil {
			answer.Raw, err = json.Marshal(answer.Value) // the JSON output prints Raw
		}
		return answer, err
	}
	return s.QueryFunc(read).Print(func(p *command.Page, history apiv1.PoolHistory) {
		narrator := newNarrator()
		var rows [][]any
		for _, x := range history.Entries {
			rows = append(rows, []any{x.Seq, x.Time, x.Actor, noun.Prose(narrator.DescribePoolChange(x))})
		}
		p.Table([]string{"ENTRY!", "WHEN", "WHO", "CHANGE!"}, rows)

		if history.Incomplete {
			s.Note("%s", pooldef.IncompleteHistory)
		}
		if history.Previous > 0 {
			s.Note("for earlier changes, run `licet audit list --pool %s --changes --before %d`",
				pool, history.Previous)
		}
	})
}
