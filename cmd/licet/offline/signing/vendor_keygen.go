package signing

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/connection"
)

// A shipped program trusts only the vendor key that is built into it, and the keys that this key has signed. So
// `licet vendor keygen --name` has the new key sign a spare one at once. The spare ranks first in the cluster, so that
// it can also revoke a stolen key. The record is also saved, because the clusters of customers need it too (rule C9).

// keyFiles is what `licet vendor keygen` prints.
type keyFiles struct {
	ID      string `json:"id"`
	Private string `json:"private_key_file"`
	Public  string `json:"public_key_file"`
	// VendorKey and Connection are set with --name.
	VendorKey  string `json:"vendor_key,omitempty"`
	Connection string `json:"connection,omitempty"`
	// Spare is the file of the spare private key, if it is still in the directory.
	Spare string `json:"spare_key_file,omitempty"`
	// SpareRecord is the file of the key rotation record that adds the spare, if this command has written it.
	SpareRecord string `json:"spare_record_file,omitempty"`

	key         ed25519.PrivateKey // nil unless this command has generated it
	askPassword func() (string, error)
}

// sibling returns the files of another key pair in the same directory, which has the same password.
func (f *keyFiles) sibling(name string) *keyFiles {
	path := filepath.Join(filepath.Dir(f.Private), name)
	return &keyFiles{Private: path + ".key", Public: path + ".pub", askPassword: f.askPassword}
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

func runKeygen(s *command.Session) error {
	dir := s.String("dir")
	files := &keyFiles{Private: filepath.Join(dir, "vendor.key"), Public: filepath.Join(dir, "vendor.pub")}
	files.askPassword = sync.OnceValues(s.AskNewPassword)
	if s.IsSet("name") {
		return files.setUpVendor(s, s.String("name"))
	}
	if err := files.generate(s); err != nil {
		return err
	}
	return s.PrintValue(files, func(p *command.Page) {
		p.Fields(
			"key id", files.ID,
			"private key", files.Private+" (keep it secret, and keep a copy)",
			"public key", files.Public+" (for your customers)",
		)
		if s.Short() {
			p.Line("\nA shipped application can't learn a new key once this one is lost. Before you ship,\n" +
				"generate a spare pair in another directory, and sign it with `licet vendor endorse --spare`.")
		}
	})
}

// setUpVendor generates the keys unless they exist, adds the vendor, and writes a connection without a token.
func (f *keyFiles) setUpVendor(s *command.Session, name string) error {
	if err := signed.CheckName("--name", name); err != nil {
		return s.Usagef("%v", err)
	}
	file, err := s.DesktopConnection()
	if err != nil {
		return err
	}

	spare := f.sibling("vendor-spare")
	if exists(f.Public) {
		s.Note("%s already exists, so no keys were generated or changed", f.Public)
	} else if err := f.generateWithSpare(s, spare); err != nil {
		return err
	}
	if err := f.addVendor(s, name, spare); err != nil {
		return err
	}

	f.Connection = filepath.Join(s.String("dir"), name+".licet")
	if old, _ := connection.Read(f.Connection); old.Token != "" {
		return s.CheckFilesAbsent(f.Connection) // it may be the only copy of somebody's token
	}
	if err := s.Save(f.Connection, []byte(file.ConnectionString()+"\n"), command.PublicMode); err != nil {
		return err
	}
	if !file.HasTLS() {
		s.Note("%s; `licet init` creates a cluster with TLS", command.KeysNeedTLS)
	}
	return s.PrintValue(f, func(p *command.Page) {
		p.Line("The cluster trusts vendor %s. Keep %s secret, and keep a copy.", name, f.Private)
		if f.Spare != "" {
			p.Line("Move %s to a safe place off this computer. It takes over if %s is lost or stolen.",
				f.Spare, f.Private)
		}
		if f.SpareRecord != "" {
			p.Line("Keep a copy of %s too. Customers who run their own cluster need it.", f.SpareRecord)
		}
		p.Line("\nBuild these into your application. Neither is secret.")
		p.Fields("vendor key", f.VendorKey, "connection", f.Connection+" ("+strings.Join(file.Endpoints, ", ")+")")
	})
}

// generateWithSpare generates the spare first, so that the repeat of an interrupted command ends up with both pairs.
func (f *keyFiles) generateWithSpare(s *command.Session, spare *keyFiles) error {
	err := s.CheckFilesAbsent(f.Private)
	if err == nil && !exists(spare.Public) {
		err = spare.generate(s)
	}
	if err != nil {
		return err
	}
	return f.generate(s)
}

// readPublic returns the public key, and its PEM.
func (f *keyFiles) readPublic(s *command.Session) (ed25519.PublicKey, []byte, error) {
	text, err := s.ReadPEM("--dir", f.Public)
	if err != nil {
		return nil, nil, err
	}
	key, err := signed.ParsePublicKey(text)
	if err != nil {
		return nil, nil, s.Usagef("%s: %v", f.Public, err)
	}
	return key, text, nil
}

// addVendor makes the cluster trust the key, and the spare if there is one.
func (f *keyFiles) addVendor(s *command.Session, name string, spare *keyFiles) (err error) {
	defer func() {
		if e, ok := errors.AsType[*client.Error](err); ok {
			e.RequestID = "" // this command has no --request-id, and is safe to repeat
		}
	}()
	key, text, err := f.readPublic(s)
	if err != nil {
		return err
	}
	f.ID = signed.KeyID(key)
	f.VendorKey = command.PEMBody(string(text))

	var spareKey ed25519.PublicKey
	var spareText []byte
	if exists(spare.Public) {
		if spareKey, spareText, err = spare.readPublic(s); err != nil {
			return err
		}
	}
	vendor, err := s.Change2((*client.Client).AdmitVendor, name, append(spareText, text...)).Send()
	if err == nil && !slices.Contains(vendor.Value.Keys, f.ID) {
		return command.Failf(command.ExitRefused,
			"Use the key that replaced it: pass its directory here with --dir, and its file to a sale with --key.",
			"the key in %s (%s) is revoked", f.Public, f.ID)
	}
	if err != nil || !slices.Contains(vendor.Value.Keys, signed.KeyID(spareKey)) || !exists(f.Private) {
		return err
	}

	err = f.signSpare(s, spareKey)
	if client.CodeOf(err) == apiv1.CodeForbidden { // an operator may add a vendor, but not change its keys
		s.PrintWarnings([]string{"Your application won't accept the spare key yet. " +
			"Run this command again with the token that `licet init` has created."})
		return nil
	}
	if exists(spare.Private) {
		f.Spare = spare.Private
	}
	return err
}

// signSpare saves and loads a key rotation record, through which programs that have only f's key accept the spare.
func (f *keyFiles) signSpare(s *command.Session, spare ed25519.PublicKey) (err error) {
	var signer crypto.Signer = f.key
	if f.key == nil {
		if signer, err = LoadSigner(s, f.Private); err != nil {
			return err
		}
	}
	document, err := signed.SpareStatement(spare).Sign(signer)
	if err != nil {
		return err
	}

	f.SpareRecord = filepath.Join(s.String("dir"), "vendor-spare.record")
	if err := s.Save(f.SpareRecord, []byte(document+"\n"), command.PublicMode); err != nil {
		return err
	}
	_, err = s.Change1((*client.Client).ChangeVendorKeys, document).Send()
	return err
}

func (f *keyFiles) generate(s *command.Session) error {
	if err := s.CheckFilesAbsent(f.Private, f.Public); err != nil {
		return err
	}
	publicKey, privateKey, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	privatePEM, err := signed.EncodePrivateKey(privateKey)
	if err != nil {
		return err
	}
	if s.Bool("password") {
		password, err := f.askPassword()
		if err != nil {
			return err
		}
		if privatePEM, err = encryptKey(privatePEM, password); err != nil {
			return err
		}
	}
	publicPEM, err := signed.EncodePublicKey(publicKey)
	if err != nil {
		return err
	}
	if err := command.MakePrivateDirectory(s.String("dir")); err != nil {
		return err
	}
	if err := createNewFile(f.Private, privatePEM, 0o600); err != nil {
		return err
	}
	if err := createNewFile(f.Public, publicPEM, 0o644); err != nil {
		return errors.Join(err, os.Remove(f.Private))
	}
	f.ID, f.key = signed.KeyID(publicKey), privateKey
	return nil
}

// createNewFile writes a file that must not exist.
func createNewFile(name string, text []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return fileError(err)
	}
	_, err = f.Write(text)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(fileError(err), os.Remove(name))
	}
	return nil
}

func fileError(err error) error {
	return command.Failf(command.ExitInternal, "", "%v", command.ShortenPathError(err))
}
