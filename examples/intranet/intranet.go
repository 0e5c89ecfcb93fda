// Package intranet is an example of an application whose named users the cluster manages. A real
// application would also check passwords and restrict access to /admin. It is not a stable API.
package intranet

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/licet/licet/client"
)

// App serves the intranet.
type App struct {
	http.ServeMux
	License *client.Roster
	licet   *client.Client
}

// Open starts the intranet. Close its License when the application exits.
func Open(ctx context.Context, c *client.Client, o client.InstallationOptions) (*App, error) {
	license, err := c.OpenRoster(ctx, o)
	if err != nil {
		return nil, err
	}
	a := &App{License: license, licet: c}
	a.HandleFunc("POST /login/{name}", a.logIn)
	a.HandleFunc("GET /admin", a.showStatus)
	a.HandleFunc("GET /admin/accounts", a.listAccounts)
	a.HandleFunc("POST /admin/more", a.requestSeats)
	return a, nil
}

func (a *App) logIn(w http.ResponseWriter, r *http.Request) {
	if err := a.License.MayLogIn(r.Context(), r.PathValue("name")); err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	fmt.Fprintln(w, "Welcome.")
}

func (a *App) showStatus(w http.ResponseWriter, _ *http.Request) {
	fmt.Fprintln(w, strings.Join(a.License.Status().Text, "\n"))
}

// listAccounts shows who is blocked and why, and whose seat could be freed.
func (a *App) listAccounts(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	reasons := map[string]string{
		"limit":     "is waiting for a seat",
		"admin":     "was blocked by an administrator",
		"directory": "is not in the directory",
	}
	for account, err := range a.licet.AllAccounts(r.Context(), a.License.Serial()) {
		switch {
		case err != nil:
			http.Error(w, err.Error(), http.StatusBadGateway)
		case account.Reason != "":
			fmt.Fprintln(w, account.Name, reasons[account.Reason])
		case account.LastLogin == nil:
			fmt.Fprintln(w, account.Name, "has never logged in")
		default:
			fmt.Fprintln(w, account.Name, "last logged in on", account.LastLogin.Format(time.DateOnly))
		}
	}
}

func (a *App) requestSeats(w http.ResponseWriter, r *http.Request) {
	if _, err := a.License.RequestSeats(r.Context(), "primary", 5, "for the intranet"); err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	fmt.Fprintln(w, "Requested 5 more seats from the vendor.")
}
