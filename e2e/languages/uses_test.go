//go:build suites

package languages

import (
	"regexp"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	. "github.com/licet/licet/e2e/harness"
)

var useTrials = []trial{
	{name: "uses", current: true, run: func(a *application) {
		a.buyExports()
		a.spend("spent 9 5 5 7")
		a.spend("error uses_exhausted final|Only 4 uses of export are left, and you asked for 5.")
	}},
	{name: "asyncio-uses", only: "python", current: true, run: func(a *application) {
		withAsyncio(a)
		a.buyExports()
		a.spend("spent 9 5 5 7")
	}},
	{name: "uses-with-older-child", olderChild: true, run: func(a *application) { a.spend("error unsupported") }},
}

// signing guards the one file through which the harness signs all contracts.
var signing sync.Mutex

// buyExports moves the application to a pool with 12 uses of its own.
func (a *application) buyExports() {
	a.t.Helper()
	signing.Lock()
	defer signing.Unlock()

	o, name := a.o, strings.ToLower(a.pool)+"-export"
	clusterKey := regexp.MustCompile(`cluster_key: \S+`).FindString(o.Fails(0, "cluster", "keys"))
	contract := ContractYAML(name, 1, 1) + clusterKey + "\nproducts: {export: {model: counted, quantity: 12}}\n"
	pool := apiv1.PoolDefinition{
		Name: name, Contract: name, Size: 1, Products: map[string]apiv1.PoolProduct{"export": {}},
	}

	_, err := o.Client.PutContract(a.t.Context(), o.Sign(contract))
	if err == nil {
		_, err = o.Client.CreatePool(a.t.Context(), pool)
	}
	if err == nil {
		_, err = o.Client.ActivatePool(a.t.Context(), name)
	}
	if err != nil {
		a.t.Fatal(err)
	}

	a.pool, a.connection = name, o.connectionFile(name)
	o.Fails(0, "token", "create", name, "--role", "client", "--pools", name, "--connection", a.connection)
}

// spend gives that command. A request in Java or C# has its product for good, so these make another.
func (a *application) spend(want string) {
	a.t.Helper()
	command := "spend"
	if a.kind == "java" || a.kind == "csharp" {
		command = strings.Join([]string{command, a.pool, a.key, a.path(a.connection), a.path(a.seatProgram)}, "\n")
	}
	a.do(command, want)
}
