package cli

import "maps"

var badDisasterCalls = map[string][]badCall{
	"cluster backup": {{2, ""}, {2, "a b"}, {1, "@nowhere"}, {2, "@nowhere --min-index x"}, {2, "@nowhere --colour"}},
	"cluster restore": {
		{2, ""},
		{2, "@signed"},
		{2, "@nowhere --into x"},
		{3, "@dir --into x"},
		{3, "- --into x"},
		{2, "@dir --into x --recovery-file @noise"},
		{3, "@empty --into x"},
		{3, "@noise --into x"},
		{3, "@big --into x"},
		{2, "@noise --into"},
		{2, "@noise @noise --into x"},
	},
	"init": {
		{2, "x"},
		{2, "--dir @dir --name A_B"},
		{2, "--dir @dir --name a --host a:1"},
		{2, "--dir @dir --set x"},
		{2, "--dir @dir --name a --host a --recovery-file @noise"},
	},
	"join": {{2, ""}, {2, "x"}, {2, "-"}, {2, "aaaa@127.0.0.1:1"}, {2, "a b"}},
	"cluster invite": {
		{2, "x"},
		{2, "--config @nowhere"},
		{2, "--config @config --ttl 25h"},
		{2, "--config @config --machines 0"},
		{2, "--config @config --withdraw --ttl 1h"},
		{3, "--config @config"},
	},
	"cluster convert": {{2, ""}, {2, "@noise --dir @nowhere"}, {2, "@noise --dir @dir --set x"}},
	"cluster revoke-node": {
		{2, ""},
		{2, "A_B"},
		{2, "x --finish"},
		{2, "x --force"},
		{2, "--finish --no-member"},
		{2, "x --config @nowhere"},
	},
	"cluster recovery-file": {{2, ""}, {2, "@nowhere --config @nowhere"}, {2, "@nowhere --config @config"}},
	"cluster debug backup": {
		{2, ""},
		{2, "@nowhere"},
		{2, "@dir"},
		{3, "@empty"},
		{3, "@noise"},
		{3, "@big"},
		{3, "@signed"},
		{2, "@signed @signed"},
	},
	"cluster debug data": {
		{2, ""},
		{2, "@nowhere"},
		{2, "@noise"},
		{2, "@dir"},
		{2, "@dir --last x"},
		{2, "@dir --last 1001"},
		{2, "@dir @dir"},
	},
	"cluster recover": {
		{2, ""},
		{2, "--config"},
		{2, "--config @nowhere"},
		{2, "--config @yaml"},
		{3, "--config @config"},
		{3, "--config @config --accept-loss"},
		{2, "--config @config x"},
	},
}

func init() { maps.Copy(badCalls, badDisasterCalls) }
