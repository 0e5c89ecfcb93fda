package admin

import (
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/internal/connection"
)

const connectionHelp = `For desktops, copy the connection file to each one as default.licet or VENDOR.licet, and let its
users read it. The directory is C:\ProgramData\licet on Windows, /Library/Application Support/licet
on macOS, and /etc/licet on Linux. For a named-user application, set LICET_CONNECTION to the file.`

// connectionFile is a connection file that is being written. Such a file gives desktops the cluster's addresses,
// its CA certificate and a token. The token is filled in last.
type connectionFile struct {
	connection.File
	output *command.OutputFile
}

func oneLineFlag() cli.Flag {
	return &cli.BoolFlag{
		Name:  "one-line",
		Usage: "write the connection file as a connection string, which a user can paste into an application",
	}
}

// content returns the file in the form that the flags ask for.
func (f *connectionFile) content(s *command.Session) []byte {
	if s.Bool("one-line") {
		return []byte(f.ConnectionString() + "\n")
	}
	return f.Text()
}

// addEndpoints adds the addresses from a connection string that the cluster has returned. They complete the file if
// the caller, such as a web shop, is not allowed to list the cluster's members.
func (f *connectionFile) addEndpoints(line string) {
	if !connection.IsConnectionString(line) {
		return
	}
	if other, err := connection.Read(line); err == nil {
		f.File = connection.New(append(f.Endpoints, other.Endpoints...), nil, f.CACertificates(), f.Token)
	}
}

// prepareConnectionFile opens the file and collects the addresses. It runs before the token is created, so that a
// failure leaves no unused token behind.
func prepareConnectionFile(s *command.Session, name string) (*connectionFile, error) {
	if name == "" || name == s.String("out") {
		return nil, s.Usagef("--connection needs a separate file, such as %s", connection.DefaultName)
	}
	options, err := s.ClientOptions()
	if err != nil {
		return nil, err
	}
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	defer c.Close()
	output, err := s.OpenOutput(name, command.SecretMode)
	if err != nil {
		return nil, command.SaveError(name, err)
	}
	endpoints, err := desktopEndpoints(s, c)
	if err != nil {
		output.Discard()
		return nil, err
	}
	if options.Certificate != nil {
		s.Note("a connection file contains no client certificate. " +
			"If the nodes require one, set LICET_CLIENT_CERT and LICET_CLIENT_KEY on each desktop")
	}
	return &connectionFile{connection.New(endpoints, nil, options.CA, ""), output}, nil
}

// desktopEndpoints returns the cluster's public address. Without one, it returns the addresses that this command
// uses, followed by the members' addresses.
func desktopEndpoints(s *command.Session, c *client.Client) ([]string, error) {
	status, err := c.Status(s.Ctx())
	if err != nil && client.CodeOf(err) != apiv1.CodeForbidden {
		return nil, err
	}
	if err == nil && status.Value.PublicURL != "" {
		notePublicAddressCA(s, c, status.Value.PublicURL)
		return []string{status.Value.PublicURL}, nil
	}
	answer, err := c.Members(s.Ctx())
	endpoints := s.NodeEndpoints(c)
	if client.CodeOf(err) == apiv1.CodeForbidden {
		// A customer's administrator creates tokens, but may not see the members. Ask for their addresses only.
		if more, err := c.MemberEndpoints(s.Ctx()); err == nil {
			endpoints = append(endpoints, more.Value.Endpoints...)
		}
		return endpoints, nil
	}
	if err != nil {
		return nil, err
	}
	for _, m := range answer.Value.Members {
		endpoints = append(endpoints, m.HTTP)
		if m.HTTP == "" {
			s.Note("member %s is unreachable, so its address may be missing from the file. "+
				"Add the address, or the desktops at its site can't keep working through a network partition",
				command.Sanitise(m.ID))
		}
	}
	return endpoints, nil
}

// notePublicAddressCA warns that the file's CA may not suit the public address, unless this command uses that address.
func notePublicAddressCA(s *command.Session, c *client.Client, address string) {
	if !strings.HasPrefix(address, "https://") || slices.Contains(c.Endpoints(), strings.TrimRight(address, "/")) {
		return
	}
	s.Note("the connection file has the public address %s, and the CA that this command trusts. "+
		"If a proxy terminates TLS there, put the proxy's CA into the file's field `ca`, "+
		"or create the file through the proxy with --endpoints and --ca", command.Sanitise(address))
}

// saveAndPrint writes the file, and shows the token without its secret.
func (f *connectionFile) saveAndPrint(s *command.Session, token apiv1.Token) error {
	name := s.String("connection")
	f.Token = token.Token
	token.Token = ""
	_, err := f.output.Write(f.content(s))
	if err == nil {
		err = f.output.Commit()
	}
	if err != nil {
		return tokenNotSavedError(token, command.SaveError(name, err))
	}
	if out := s.String("out"); out != "" {
		if err := s.Save(out, []byte(f.Token+"\n"), command.SecretMode); err != nil {
			return command.Failf(command.ExitInternal, "The token is in the connection file.", "%v", err)
		}
	}
	if f.IsLoopbackOnly() {
		s.Note("the addresses in the connection file work only on this machine")
	}
	output := map[string]any{"token": token, "connection": name, "endpoints": f.Endpoints}
	return s.PrintValue(output, func(p *command.Page) {
		showNewToken(p, token)
		p.Paragraph(
			"The connection file is %s. It points to %s.",
			command.Sanitise(name),
			strings.Join(f.Endpoints, ", "),
		)
		p.Line("`licet help token create` says where desktops look for it.")
	})
}
