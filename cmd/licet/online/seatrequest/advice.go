package seatrequest

import (
	"errors"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
)

// ForEndUser replaces an error's advice with advice that names no commands, because somebody who starts an
// application may not know licet.
func ForEndUser(err error) error {
	var e *client.Error
	if errors.As(err, &e) {
		e.Next = e.Advice()
		// The commands for end users have no --request-id.
		e.RequestID = ""
	}
	return err
}

// ExplainOlderNode names the flag that a node of an earlier release has rejected as an unknown field.
func ExplainOlderNode(err error) error {
	var e *client.Error
	if !errors.As(err, &e) || e.Code != apiv1.CodeBadRequest {
		return err
	}
	newFields := []struct{ name, flag string }{{"seat", "--seat"}, {"head_start", "--priority"}, {"job", "--job"}}
	for _, field := range newFields {
		if strings.Contains(e.Detail, `"`+field.name+`" is unknown`) {
			e.Next = "The node runs an earlier version of licet. Omit " + field.flag +
				" until the cluster has been upgraded."
		}
	}
	return err
}

// PoolExists reports whether the cluster confirms that a pool exists. It is false after any error.
func PoolExists(s *command.Session, pool string) bool {
	_, err := command.Read(s, func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.Pool], error) {
		return c.Pool(s.Ctx(), pool, o...)
	})
	return err == nil
}

// IsPerson reports whether a token belongs to one user, rather than being shared.
func IsPerson(caller apiv1.Principal) bool { return caller.Person != "" || caller.User != "" }

// CommaClause returns text with a leading comma, for the end of a sentence. Empty text stays empty.
func CommaClause(text string) string {
	if text == "" {
		return ""
	}
	return ", " + text
}
