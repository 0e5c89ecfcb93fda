package console_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/licet/licet/console"
	"github.com/licet/licet/console/internal/consoletest"
	"github.com/licet/licet/console/internal/guide"
	"github.com/licet/licet/console/internal/web"
	"github.com/licet/licet/fsm/roles"
)

var hrefPattern = regexp.MustCompile(`<a [^>]*href="([^"]*)"`)

// manualReader returns a function that follows a link into the manual, and fails unless it finds the page and heading.
func manualReader(t *testing.T) func(from, to string) (body string) {
	send, pages := consoletest.SignIn(t, nil), map[string]string{}
	return func(from, to string) string {
		t.Helper()
		path, heading, _ := strings.Cut(to, "#")
		if pages[path] == "" {
			w := send("GET", path, "")
			pages[path] = w.Body.String()
			if w.Code != http.StatusOK {
				t.Errorf("%s leads to %s, which answers %d", from, to, w.Code)
			}
		}
		heading, _ = url.PathUnescape(heading)
		if heading != "" && strings.Count(pages[path], ` id="`+heading+`"`) != 1 {
			t.Errorf("%s leads to %s, which doesn't have exactly one such heading", from, to)
		}
		return pages[path]
	}
}

func TestEveryPageHasAGuide(t *testing.T) {
	follow, c := manualReader(t), &web.Server{RouteRights: map[string]roles.Right{}}
	for _, route := range console.RoutePaths() {
		c.RouteRights[route] = ""
	}
	for _, route := range console.RoutePaths() {
		if !strings.HasPrefix(route, web.ManualPath) {
			follow(route, (&web.Request{Server: c, Route: route}).GuideURL())
		}
	}
	for path := range web.Guides {
		if !slices.ContainsFunc(console.RoutePaths(), func(route string) bool {
			return strings.HasPrefix(route, path)
		}) {
			t.Errorf("no route needs the guide for %s", path)
		}
	}
	consoletest.WantPage(t, consoletest.SignIn(t, nil)("GET", "/new/webhook", ""), 200,
		`href="/manual/notifications#send-them`)
}

func TestServedGuidesAreWhole(t *testing.T) {
	follow, links := manualReader(t), 0
	for _, part := range guide.Contents() {
		for _, x := range part.Pages {
			here := web.ManualPath + "/" + x.Name
			_, article, _ := strings.Cut(follow(web.ManualPath, here), "<article>")
			article, _, _ = strings.Cut(article, "</article>")
			// The policy would block these, and comments are for the tests of the manual.
			wrong := regexp.MustCompile(`<[^>]* style="|<img src="[^d]|base64,"|<!--|<script`)
			if found := wrong.FindString(article); found != "" {
				t.Errorf("%s has %s", here, found)
			}
			for _, link := range hrefPattern.FindAllStringSubmatch(article, -1) {
				if to := html.UnescapeString(link[1]); !strings.Contains(to, "://") {
					if to[0] == '#' {
						to = here + to
					}
					follow(here, to)
					links++
				}
			}
		}
	}
	if links < 500 {
		t.Errorf("only %d links were found", links)
	}
	send := consoletest.SignIn(t, nil)
	consoletest.WantPage(t, send("GET", "/manual/console", ""), 200, "<h1>The console</h1>", "<table>")
	for _, name := range []string{"nothing", "", "reference", "%2e%2e/README", "console.png"} {
		consoletest.WantPage(t, send("GET", "/manual/"+name, ""), 404, "no such page")
	}
}
