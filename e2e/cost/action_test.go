package cost_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing/synctest"
	"time"

	"github.com/licet/licet/e2e/cost/steps"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/internal/system/pace"
)

// background is the name for what a node does between requests.
const background = "background"

// page is the name for all pages of the console.
const page = "page"

// requestLine is [NAME = ][as TOKEN ]METHOD PATH[ BODY][ -> STATUS].
var requestLine = regexp.MustCompile(`^(?:(\w+) = )?(?:as (\S+) )?([A-Z]+) (\S+)(?: (\{.*\}))?(?: -> (\d+))?$`)

// measure carries out an action. No virtual time passes during a request, so no periodic work is counted with it.
func (c *company) measure(action string) (u usage) {
	duration, waits := strings.CutPrefix(action, "wait ")
	if !waits {
		// This write empties the caches of responses.
		c.do(`POST /v1/leases/${desk.lease.id}/renew {"handle":"${desk.lease.handle}"}`)
		c.wait(2 * time.Second)
	}
	c.entries = nil
	steps.Take()

	if waits {
		d, err := time.ParseDuration(duration)
		check(c.t, err)
		c.wait(d)
		u.names = []string{background}
	} else if path, isPage := strings.CutPrefix(action, "open "); isPage {
		c.open(os.Expand(path, c.lookUp))
		u.names = []string{page}
	} else {
		u.names = []string{c.routeOf(c.do(action).request)}
	}
	u.steps = steps.Take()

	for _, data := range c.entries {
		entry, err := fsm.DecodeEntry(data)
		check(c.t, err)
		for _, command := range entry.Commands {
			body, err := fsm.DecodeBody(command.Body)
			check(c.t, err)
			u.names = append(u.names, string(body.ProtoReflect().WhichOneof(bodyKind).Message().Name()))
		}
	}
	return u
}

func (c *company) wait(d time.Duration) {
	pace.Sleep(c.t.Context(), d)
	synctest.Wait()
}

// open requests a page as a browser does, and returns it.
func (c *company) open(path string) string {
	request := httptest.NewRequestWithContext(c.t.Context(), "GET", "http://127.0.0.1"+path, nil)
	request.RemoteAddr = "127.0.0.1:1" // a link signs in only on the node's own machine
	response := httptest.NewRecorder()
	for _, cookie := range c.cookies {
		request.AddCookie(cookie)
	}
	c.console.ServeHTTP(response, request)
	synctest.Wait()

	if response.Code >= http.StatusBadRequest || strings.HasPrefix(response.Header().Get("Location"), "/sign-in") {
		c.t.Errorf("%s: status %d", path, response.Code)
	}
	if strings.HasPrefix(path, "/sign-in") {
		c.cookies = response.Result().Cookies()
	}
	return response.Body.String()
}

func (c *company) dof(format string, args ...any) { c.do(fmt.Sprintf(format, args...)) }

// do sends the request of a line, and waits until the node is at rest.
func (c *company) do(line string) exchange {
	m := requestLine.FindStringSubmatch(os.Expand(line, c.lookUp))
	if m == nil {
		c.t.Fatalf("not a request: %s", line)
	}
	name, token, method, path, status := m[1], cmp.Or(m[2], operator), m[3], m[4], m[6]
	var body any
	if m[5] != "" {
		body = json.RawMessage(m[5])
	}

	x := c.prepare(token, method, path, body)
	c.serve(x)
	synctest.Wait()

	got := fmt.Sprint(x.answer.Code)
	if !strings.HasPrefix(got, cmp.Or(status, "2")) || strings.Contains(x.answer.Body.String(), `"problem":{`) {
		c.t.Errorf("%.200s: status %s: %.400s", line, got, x.answer.Body)
	}
	if name != "" {
		c.saved[name] = answerOf[any](c.t, x)
	}
	return x
}

// lookUp returns a saved value or a field of it, such as job.lease.id. Anything but a string is returned as JSON.
func (c *company) lookUp(path string) string {
	var value any = c.saved
	for field := range strings.SplitSeq(path, ".") {
		object, _ := value.(map[string]any)
		if list, _ := value.([]any); len(list) > 0 {
			object = map[string]any{"0": list[0]}
		}
		value = object[field]
		if value == nil {
			c.t.Fatalf("${%s} has no value", path)
		}
	}

	if text, ok := value.(string); ok {
		return text
	}
	text, err := json.Marshal(value)
	check(c.t, err)
	return string(text)
}
