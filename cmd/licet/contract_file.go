package main

import (
	"crypto/ed25519"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

const contractFileHelp = `CONTRACT.yaml looks like this; - reads standard input:

  id: acme-2026
  revision: 1             # a higher one replaces a lower one
  customer: Acme SA
  email: licenses@acme.example
  start: 2026-01-01       # from the beginning of that day
  expiry: 2026-12-31      # through the end of that day, or never
  grace_days: 14          # everything still works for so long (default 0)
  users:                  # accounts per area
    primary: 30
  products:               # seats per product
    editor: {model: floating, quantity: 10, overdraft: 2}   # or mono, team
  extra:                  # more seats for a time
    - {product: editor, quantity: 10, start: 2026-07-01, expiry: 2026-07-14}
  updates:                # releases up to this day are covered, of products not named here all
    editor: 2026-12-31
  trial_days: 30          # a trial: it lasts for so many days once the customer has loaded it
  answers: [3, 7]         # the license requests that this revision answers
  cluster_key: MCowBQ...  # the only cluster that it is for; the customer gets the key from ` + "`licet keys`" + `

You need the fields up to expiry, and users or products. Dates are in UTC. You can also write a time: 2026-12-31T18:00:00+01:00.
Unknown or repeated fields are errors, and so are aliases. licet lists all errors with their lines.`

// contractFile is one reading of a contract's file.
type contractFile struct {
	strictFile
	contract signed.Contract
	// cluster is the key of the only cluster that it is for; nil: any.
	cluster ed25519.PublicKey
}

// parseContract reads a contract's YAML strictly, and the key of the only cluster that it is for, if there is one. The error has all that is
// wrong, each on a line with file and line number.
func parseContract(name string, text []byte) (*signed.Contract, ed25519.PublicKey, error) {
	f := &contractFile{strictFile: newStrictFile(name, "a contract")}
	if root := f.parse(text); root != nil {
		f.fields(root, "", f.field)
		f.validate()
	}
	if len(f.faults) > 0 {
		return nil, nil, f.error()
	}
	return &f.contract, f.cluster, nil
}

// field reads a field of the contract itself.
func (f *contractFile) field(path, _ string, value ast.Node) {
	c := &f.contract
	switch path {
	case "id":
		c.ID = f.text(path, value)
	case "revision":
		c.Revision = f.number(path, value)
	case "customer":
		c.Customer = f.text(path, value)
	case "email":
		c.Email = f.text(path, value)
	case "start":
		c.Start = f.time(path, value, false)
	case "expiry":
		c.Expiry = f.expiry(path, value)
	case "grace_days":
		// Beyond 32 bits it must not wrap around to something small.
		c.GraceDays = uint32(min(f.number(path, value), 1<<32-1))
	case "users":
		c.Users = map[string]uint64{}
		f.mapping(path, value, func(path, area string, value ast.Node) { c.Users[area] = f.number(path, value) })
	case "products":
		c.Products = map[string]signed.Product{}
		f.mapping(path, value, f.product)
	default:
		f.terms(path, value)
	}
}

// terms reads the fields that few contracts have.
func (f *contractFile) terms(path string, value ast.Node) {
	c := &f.contract
	switch path {
	case "extra":
		f.list(path, value, f.extra)
	case "updates":
		c.Updates = map[string]time.Time{}
		f.mapping(path, value, func(path, product string, value ast.Node) { c.Updates[product] = f.time(path, value, true) })
	case "trial_days":
		c.TrialDays = uint32(min(f.number(path, value), 1<<32-1))
	case "answers":
		c.Answers = f.numbers(path, value)
	case "cluster_key":
		f.clusterKey(path, value)
	default:
		f.fault(f.lines[path], "%.80s: there is no such field", path)
	}
}

func (f *contractFile) expiry(path string, value ast.Node) time.Time {
	if v, ok := value.(*ast.StringNode); ok && v.Value == noun.Never {
		return signed.Never
	}
	return f.time(path, value, true)
}

// extra reads a line of more seats for a time.
func (f *contractFile) extra(path string, value ast.Node) {
	var x signed.Extra
	f.mapping(path, value, func(path, field string, value ast.Node) {
		switch field {
		case "product":
			x.Product = f.text(path, value)
		case "quantity":
			x.Quantity = f.number(path, value)
		case "start":
			x.Start = f.time(path, value, false)
		case "expiry":
			x.Expiry = f.time(path, value, true)
		default:
			f.fault(f.lines[path], "%.80s: there is no such field; an extra line has product, quantity, start, expiry", path)
		}
	})
	f.contract.Extra = append(f.contract.Extra, x)
}

// clusterKey reads a public key as `licet keys` prints it: what PEM has between its first and last line.
func (f *contractFile) clusterKey(path string, value ast.Node) {
	text := f.text(path, value)
	key, err := signed.ParsePublicKey([]byte("-----BEGIN PUBLIC KEY-----\n" + text + "\n-----END PUBLIC KEY-----\n"))
	if err != nil && text != "" {
		f.fault(f.lines[path], "%s: %.80q is not a key as `licet keys` prints it", path, text)
	}
	f.cluster = key
}

func (f *contractFile) product(path, name string, value ast.Node) {
	var p signed.Product
	f.mapping(path, value, func(path, field string, value ast.Node) {
		switch field {
		case "model":
			p.Model = signed.Model(f.text(path, value))
		case "quantity":
			p.Quantity = f.number(path, value)
		case "overdraft":
			p.Overdraft = f.number(path, value)
		default:
			f.fault(f.lines[path], "%.80s: there is no such field; a product has model, quantity, overdraft", path)
		}
	})
	if _, ok := f.lines[path+".quantity"]; !ok {
		f.fault(f.lines[path], "%.80s.quantity: it is missing", path)
	}
	f.contract.Products[name] = p
}

// numbers reads a list of whole numbers.
func (f *contractFile) numbers(path string, value ast.Node) (all []uint64) {
	f.list(path, value, func(path string, value ast.Node) { all = append(all, f.number(path, value)) })
	return all
}

// validate adds what the contract itself finds wrong, where nothing was said of the field yet.
func (f *contractFile) validate() {
	said := map[int]bool{}
	for _, fault := range f.faults {
		said[fault.line] = true
	}
	err := f.contract.Validate()
	if err == nil {
		return
	}
	for _, text := range strings.Split(err.Error(), "\n") {
		field, _, _ := strings.Cut(text, ":")
		line := f.lines[field]
		for line == 0 && strings.Contains(field, ".") {
			field = field[:strings.LastIndexByte(field, '.')]
			line = f.lines[field]
		}
		if line == 0 || !said[line] {
			f.fault(line, "%s", text)
		}
	}
}
