package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/cmd/licet/yamlfile"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

func vendorCommand(streams Streams) *cli.Command {
	return group("vendor", "a vendor's keys and contracts; needs no cluster",
		verb{
			name: "keygen", usage: "create a key pair to sign contracts", run: vendorKeygen,
			flags: []cli.Flag{
				&cli.StringFlag{Name: "dir", Usage: "`DIRECTORY` for vendor.key and vendor.pub (default: here)"},
				&cli.BoolFlag{Name: "password", Usage: "protect vendor.key with a password, which licet asks for, or takes from " + passwordVariable},
			},
			about: "Keep vendor.key secret. Name vendor.pub in the configuration of the nodes. The command overwrites no file.",
		}.command(streams),
		verb{
			name: "sign", usage: "sign a contract", args: []string{"CONTRACT.yaml"}, run: vendorSign,
			flags: signerFlags(&cli.StringFlag{Name: "out", Usage: "write the signed contract to `FILE`"}),
			about: contractFileHelp + "\n\n" + signerHelp,
		}.command(streams),
		verb{
			name: "verify", usage: "check a signed contract, and show it", args: []string{"FILE"}, run: vendorVerify,
			flags: []cli.Flag{&cli.StringFlag{Name: "public-key", Aliases: []string{"key"}, Usage: "`FILE` with the vendor's public key"}},
			about: "Exit code 3: the contract is not genuine.",
		}.command(streams),
		verb{
			name: "list", usage: "list a directory's signed contracts by their end", args: []string{"[DIRECTORY]"}, run: vendorList,
			about: "The command reads the files that end in .contract, here or in DIRECTORY, and does not check their signatures.",
		}.command(streams),
		verb{
			name: "renew", usage: "renew many contracts", args: []string{"LIST"}, run: vendorRenew,
			flags: signerFlags(&cli.StringFlag{Name: "dir", Usage: "`DIRECTORY` with the contracts (default: here)"}),
			about: "Each line of LIST has the id of a contract and its new expiry, such as acme-2026,2027-12-31. The directory has\n" +
				"the contracts' texts in files that end in .yaml. licet changes revision and expiry there, and writes each signed\n" +
				"contract beside its text, into a file that ends in .contract. If one can't be renewed, none is.\n" + signerHelp,
		}.command(streams),
		endorseVerb().command(streams),
	)
}

func vendorKeygen(s *session) error {
	dir := s.String("dir")
	secret, public := filepath.Join(dir, "vendor.key"), filepath.Join(dir, "vendor.pub")
	if err := s.absent(secret, public); err != nil {
		return err
	}
	pub, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	secretText, err := signed.EncodePrivateKey(key)
	if err != nil {
		return err
	}
	if s.Bool("password") {
		password, err := s.newPassword()
		if err != nil {
			return err
		}
		if secretText, err = lock(secretText, password); err != nil {
			return err
		}
	}
	publicText, err := signed.EncodePublicKey(pub)
	if err != nil {
		return err
	}
	if err := directory(dir); err != nil {
		return err
	}
	if err := create(secret, secretText, 0o600); err != nil {
		return err
	}
	if err := create(public, publicText, 0o644); err != nil {
		return errors.Join(err, os.Remove(secret))
	}
	made := struct {
		ID      string `json:"id"`
		Private string `json:"private_key_file"`
		Public  string `json:"public_key_file"`
	}{signed.KeyID(pub), secret, public}
	return s.printOwn(made, func(p *page) {
		p.fields("key id", made.ID, "private key", secret+" (keep it secret, and keep a copy)", "public key", public+" (for cluster.vendor_keys)")
	})
}

// absent refuses to go on if a file exists.
func (s *session) absent(names ...string) error {
	for _, name := range names {
		_, err := os.Lstat(name)
		switch {
		case err == nil:
			return usagef("Choose another directory, or move the file away.", "%s: %s exists already and is not overwritten", s.name(), name)
		case !errors.Is(err, fs.ErrNotExist): // such as a file where a directory should be
			return s.usagef("%v", pathError(err))
		}
	}
	return nil
}

// directory makes a directory, for secrets, if it is not there.
func directory(name string) error {
	if name == "" {
		return nil
	}
	if err := os.MkdirAll(name, 0o700); err != nil {
		return failf(exitInternal, "", "%v", pathError(err))
	}
	return nil
}

// create writes a file that must not exist.
func create(name string, text []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return failf(exitInternal, "", "%v", pathError(err))
	}
	_, err = f.Write(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(failf(exitInternal, "", "%v", pathError(err)), os.Remove(name))
	}
	return nil
}

func vendorSign(s *session) error {
	if s.String("key") == "" {
		return s.usagef("--key is missing")
	}
	text, err := s.readFile("CONTRACT.yaml", s.args[0], yamlfile.MaxBytes)
	if err != nil {
		return err
	}
	contract, cluster, faults := parseContract(s.args[0], text)
	if faults != nil {
		return &failure{code: exitUsage, word: "usage", detail: faults.Error(), next: "Correct the contract; `licet help vendor sign` shows its form."}
	}
	key, err := s.signer()
	if err != nil {
		return err
	}
	document, err := signBound(contract, cluster, key)
	if err != nil {
		return s.usagef("%v", err)
	}
	if s.IsSet("out") {
		if err := s.mayReplace(s.String("out"), contract, document); err != nil {
			return err
		}
		return s.save(s.String("out"), []byte(document+"\n"), publicMode)
	}
	return s.write([]byte(document + "\n"))
}

func vendorVerify(s *session) error {
	if s.String("public-key") == "" {
		return s.usagef("--public-key is missing")
	}
	text, err := s.readPEM("--public-key", s.String("public-key"))
	if err != nil {
		return err
	}
	key, err := signed.ParsePublicKey(text)
	if err != nil {
		return s.usagef("--public-key: %s: %v", s.String("public-key"), err)
	}
	text, err = s.readFile("FILE", s.args[0], maxInput)
	if err != nil {
		return err
	}
	document, binding, err := s.contractIn(string(text))
	if err != nil {
		return err
	}
	if document == "" {
		return failf(exitRefused, "Ask the vendor to send the document again.", "%s is empty", s.args[0])
	}
	c, id, err := signed.VerifyContract(document, []ed25519.PublicKey{key})
	if err != nil {
		return failf(exitRefused, "Ask the vendor for the document, and for the public key that fits it.", "%s is not genuine: %s", s.args[0], signed.Explain(err.Error()))
	}
	cluster := "any"
	if binding != "" {
		b, _, err := signed.VerifyBinding(binding, []ed25519.PublicKey{key})
		if err == nil && b.Contract != c.ID {
			err = fmt.Errorf("it is for contract %s", b.Contract)
		}
		if err != nil {
			return failf(exitRefused, "Ask the vendor to sign the contract again.", "%s: its binding to a cluster is not genuine: %v", s.args[0], err)
		}
		cluster = "with key " + signed.KeyID(b.PublicKey())
	}
	return s.printOwn(c.Content(), func(p *page) { showDocument(p, c, id, cluster) })
}

func showDocument(p *page, c *signed.Contract, keyID, cluster string) {
	p.fields("contract", c.ID, "revision", noun.Number(c.Revision), "customer", c.Customer, "e-mail", c.Email,
		"start", noun.When(c.Start), "expiry", noun.When(c.Expiry), "grace", strconv.Itoa(int(c.GraceDays))+" days", "ends", noun.When(c.Ends()), "trial", noun.Trial(c.TrialDays),
		"vendor key", keyID, "cluster", cluster, "signature", "genuine")
	if len(c.Users) > 0 {
		var rows [][]string
		for _, area := range slices.Sorted(maps.Keys(c.Users)) {
			rows = append(rows, []string{area, noun.Number(c.Users[area])})
		}
		p.line("")
		p.table([]string{"AREA", "MAX"}, rows)
	}
	if len(c.Products) > 0 {
		var rows [][]string
		for _, name := range slices.Sorted(maps.Keys(c.Products)) {
			x := c.Products[name]
			rows = append(rows, []string{name, string(x.Model), noun.Number(x.Quantity), noun.Number(x.Overdraft)})
		}
		p.line("")
		p.table([]string{"PRODUCT", "MODEL", "QUANTITY", "OVERDRAFT"}, rows)
	}
	for _, x := range c.Extra {
		p.line("%s", noun.Extra(x.Product, x.Quantity, x.Start, x.Expiry))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Updates)) {
		p.line("%s", noun.Updates(name, c.Updates[name]))
	}
}
