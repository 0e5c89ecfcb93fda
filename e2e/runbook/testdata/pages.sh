# shellcheck shell=bash
# Helpers for the setup comments in the manual. They create what a reader of a guide has already.

# script NAME COMMAND writes a shell script.
script() {
	printf '#!/bin/sh\n%s\n' "$2" >"$1"
	chmod +x "$1"
}

test_script() { script test.sh true; }

# flexnet_log writes a month of FlexNet's debug log. Each day, a third user is denied the solver.
flexnet_log() {
	local day
	for day in $(seq 30); do
		cat <<-END
			 6:00:00 (lmgrd) TIMESTAMP 3/$day/2026
			 9:00:00 (ansyslmd) OUT: "solver" ann@ws-17
			 9:05:00 (ansyslmd) OUT: "solver" bob@ws-18
			 9:10:00 (ansyslmd) OUT: "mesh" bob@ws-18
			10:00:00 (ansyslmd) DENIED: "solver" cho@ws-19  (Licensed number of users already reached. (-4,342))
			10:01:00 (ansyslmd) DENIED: "solver" cho@ws-19  (Licensed number of users already reached. (-4,342))
			16:00:00 (ansyslmd) IN: "solver" ann@ws-17
			16:05:00 (ansyslmd) IN: "solver" bob@ws-18
			16:10:00 (ansyslmd) IN: "mesh" bob@ws-18
		END
	done >lmgrd.log
}

# fake_lmutil [SEATS] puts an lmutil into the PATH that prints the sample of the FlexNet guide.
fake_lmutil() {
	mkdir bin
	script bin/lmutil 'echo "Users of solver:  (Total of '"${1:-4}"' licenses issued;  Total of 1 license in use)

    ann ws-17 /dev/tty (v2.0) (flex/27000 101), start Mon 3/2 9:05"'
	PATH=$PWD/bin:$PATH
}

# sign ID REVISION SEATS [TERMS] writes the contract ID.contract, like the one of the guide for vendors.
sign() {
	licet vendor sign - --key keys/vendor.key --out "$1.contract" <<-END
		id: $1
		revision: $2
		customer: ${CUSTOMER:-Acme SA}
		email: licenses@acme.example
		start: 2026-01-01
		expiry: ${EXPIRY:-2035-12-31}
		products: {cad: {model: floating, quantity: $3${4:+, $4}}}
		users: {primary: 40}
		$(licet cluster keys | grep -o 'cluster_key: .*')
	END
}

vendor_files() {
	licet vendor keygen --dir keys
	sign acme-2026 1 10
}

acme_contract() {
	vendor_files
	licet contract vendor add north keys/vendor.pub
	licet contract apply acme-2026.contract
}

studio_contract() {
	acme_contract
	licet vendor sign - --key keys/vendor.key --out studio.contract <<-END
		id: studio-2026
		revision: 1
		customer: Acme SA
		email: licenses@acme.example
		start: 2026-01-01
		expiry: 2035-12-31
		products: {studio-team: {model: team, quantity: 1}, studio-mono: {model: mono, quantity: 2}}
	END
	licet contract apply studio.contract
}

design_pool() {
	acme_contract
	licet pool create design --product cad --size 10
}

allow_borrowing() {
	echo '{name: design, contract: acme-2026, size: 10, products: {cad: {max_checkout_days: 14, low_water: 4}}}' |
		LICET_CONNECTION=licet-dev/admin.licet licet pool apply -f -
}

# use_machine NAME makes licet-seat keep its files in that machine's directory. The machine "offline" has no
# connection file.
use_machine() {
	export XDG_CONFIG_HOME=$PWD/machines/$1 LICET_CONNECTION=$PWD/laptop.licet
	[ "$1" != offline ] || unset LICET_CONNECTION
}

# json_field NAME prints each value of a field of the JSON on standard input.
json_field() { grep -o "\"$1\": *\"\?[^\",}]*" | sed 's/^[^:]*: *"\?//'; }

licet_token() { json_field token <app.licet; }

# order_json FILE prints the request with which a shop orders a signed contract.
order_json() { printf '{"document": "%s"}' "$(sed 's/$/\\n/' "$1" | tr -d '\n')"; }

# init_with_free_ports gives the next command, `licet init`, the ports of the test's stopped cluster.
init_with_free_ports() {
	# shellcheck disable=SC2317 # the page calls it
	licet() {
		local port=${DEVFLAGS#*=}
		unset -f licet
		command licet "$@" --set "http.listen=127.0.0.1:$port" --set "node.listen=127.0.0.1:$((port + 100))" \
			--set "gossip.listen=127.0.0.1:$((port + 200))"
	}
}

# finish_cad_program installs the Python library, and fills in the placeholders of cad.py.
finish_cad_program() {
	cp -r "$SOURCE/client/python/licet" .
	cp "$(command -v licet-seat)" licet/
	sed -i "s|YOUR-KEY|$(grep ^MC vendor.pub)|; s|YOUR-CONNECTION|$(cat north.licet)|" cad.py
}

# sold_key prints Ann's license key. It fails if there is none, or if cad.py starts without one.
sold_key() {
	! python3 cad.py '' >/dev/null 2>&1 &&
		licet customer add ann@example.com --product cad -o json |
		python3 -c 'import json, sys; print(json.load(sys.stdin)["desktops"]["license_key"])'
}
