#!/bin/bash
# A day's administration with licet.exe under Wine. TestWindowsJob runs it in the directory of that program.
set -eu
endpoints=$LICET_ENDPOINTS
unset LICET_ENDPOINTS VISUAL
export LICET_OUTPUT=short
failed=0

# check STATUS PATTERN ARGUMENTS... runs licet, and compares its exit status and output.
check() {
	local want=$1 pattern=$2 status=0
	shift 2
	"$WINE" licet.exe "$@" >output 2>&1 </dev/null || status=$?
	if [ "$status" != "$want" ] || ! grep -Eq -- "$pattern" output; then
		echo "licet $*: got status $status, want $want and '$pattern' in: $(cat output)" >&2
		failed=1
	fi
}

# All later commands use the saved login.
cp "$TOKEN_FILE" operator.token
check 0 'Logged in' login "$endpoints" --token-file operator.token
check 0 paris status
check 0 quorum doctor -o wide

# A vendor signs a contract that was written in Notepad.
printf '%s\r\n' 'id: acme' 'revision: 1' 'customer: Acme' 'email: it@acme.example' 'start: 2026-01-01' \
	'expiry: 2099-12-31' 'users: {primary: 9}' 'products: {cad: {model: floating, quantity: 9}}' >acme.yaml
check 0 vendor.pub vendor keygen --dir 'my keys'
check 0 acme vendor sign acme.yaml --key 'my keys\vendor.key' --out acme.contract
check 0 north contract vendor add north 'my keys\vendor.pub'
check 0 'Loaded contract' contract apply acme.contract

# Pools and people.
check 0 'Created pool design' pool create design --product cad --size 2
printf '@echo restriction: {exclude_users: [eve]}>>%%1\r\n' >'my editor.bat'
EDITOR='"my editor.bat"' check 0 'exclude_users: \[eve\]' pool edit design
check 0 designers group create designers ann
check 0 intranet instance create acme intranet --allocate 5
printf 'name\r\nann\r\nbob\r\n' >users.csv
check 0 2 account import intranet users.csv
check 0 bob account list intranet
check 0 desktops.licet token create desktops --role client --pools design --connection desktops.licet

# Seats.
check 0 'to ann' checkout cad --user ann --handle-file ann.handle
check 3 eve checkout cad --user eve
check 0 ann lease list design
check 0 design top
check 0 'has ended' checkin --handle-file ann.handle
check 0 'seat 1' run rigs -- cmd /c echo seat %LICET_SEAT%

# Reports, the audit trail and a backup.
check 0 eve denials --summary --user eve
check 0 exported audit export --out audit.jsonl
check 0 '^intact' audit verify --file audit.jsonl
check 0 today.backup cluster backup today.backup
check 0 intact cluster debug backup today.backup

check 2 "nodes don't run on Windows" server --config missing.yaml
check 2 "nodes don't run on Windows" doctor --config missing.yaml
check 2 "one of the cluster's nodes" invite

check 0 'Logged out' logout
check 2 token pool list --endpoints "$endpoints"
exit "$failed"
