package api

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/accountlist"
)

// FuzzReadAccounts checks that any input gives either valid accounts or a problem of limited size.
// The accounts must survive being written and read again.
func FuzzReadAccounts(f *testing.F) {
	for _, seed := range []string{
		"", "name,area\n", "name,area\nann,primary\n",
		"\ufeffname,area,account state\r\nann@acme.example,primary,Yes\r\n\"Zoë, 2\",secondary,No\r\n",
		"name,area,account9state\nann,primary,Yes\nbob,primary,N",
		"area,name\nprimary,ann\n", "name,area\nann\n", "name,area\n\"ann,primary\n", "name,area\n=cmd(),primary\n",
		"name,area\n\"a\nb\",primary\n", "name,name\na,b\n",
		"name,area\n\xff,primary\n", "name;area\nann;primary\n", "name,area,account state\nann,primary,maybe\nbob,,No\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		list, _, err := readAccounts(text, accountlist.Options{})
		if err != nil {
			p := problems.From(err)
			if list != nil || p.Code != apiv1.CodeBadRequest || p.Detail == "" || len(p.Rows) > maxRejectedRows {
				t.Fatalf("%d accounts, problem %s with %d rows: %s", len(list), p.Code, len(p.Rows), p.Detail)
			}
			return
		}
		if len(list) == 0 || len(list) > accounts.MaxListed {
			t.Fatalf("%d accounts", len(list))
		}
		var again bytes.Buffer
		w := csv.NewWriter(&again)
		_ = w.Write(accountlist.Columns) // writing to memory can't fail
		line := uint32(1)
		for _, a := range list {
			if accounts.CheckAccountName("name", a.Name) != nil || signed.CheckName("area", a.Area) != nil ||
				a.Line <= line || strings.ContainsAny(a.Name[:1], "=+-@\t\r") {
				t.Fatalf("%+v after line %d", a, line)
			}
			line = a.Line
			state := map[bool]string{false: "Yes", true: "No"}[a.Blocked]
			if a.Inactive {
				state = "inactive"
			}
			_ = w.Write([]string{a.Name, a.Area, state})
		}
		w.Flush()
		second, _, err := readAccounts(again.Bytes(), accountlist.Options{})
		same := func(a, b *fsmpb.ListedAccount) bool {
			c := proto.Clone(b).(*fsmpb.ListedAccount)
			c.Line = a.Line
			return proto.Equal(a, c)
		}
		if err != nil || !slices.EqualFunc(list, second, same) {
			t.Fatalf("%v; %v became %v", err, list, second)
		}
	})
}
