package seats

import "github.com/licet/licet/cmd/licet/command/commandtest"

var run = commandtest.Only(Pool, Checkout, Run, Lease, Queue)
