package signing

import (
	"github.com/licet/licet/cmd/licet/command/commandtest"
	"github.com/licet/licet/cmd/licet/online/contracts"
)

var run = commandtest.Only(Vendor, Verify, contracts.Contract)
