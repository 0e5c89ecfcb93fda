// Package dashboard is an example of an application that manages its own users. A real application
// would also check passwords and restrict access to /admin. It is not a stable API.
package dashboard

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// App is one web worker of the dashboard.
type App struct {
	http.ServeMux
	License *client.Headcount
	// accounts is a directory with a file for each account. It stands for the database that all workers share.
	accounts string
}

// Open starts a worker. Close its License when the worker exits.
func Open(ctx context.Context, c *client.Client, o client.InstallationOptions) (a *App, err error) {
	a = &App{accounts: filepath.Join(o.Dir, "accounts")}
	if err := os.MkdirAll(a.accounts, 0o700); err != nil {
		return nil, err
	}
	if a.License, err = c.OpenHeadcount(ctx, o, a.countUsers); err != nil {
		return nil, err
	}
	a.HandleFunc("POST /login/{name}", a.logIn)
	a.HandleFunc("GET /admin", a.showStatus)
	a.HandleFunc("PUT /admin/accounts/{name}", a.addAccount)
	a.HandleFunc("DELETE /admin/accounts/{name}", a.removeAccount)
	return a, nil
}

func (a *App) countUsers(context.Context) (apiv1.Quantities, error) {
	files, err := os.ReadDir(a.accounts)
	return apiv1.Quantities{"primary": uint64(len(files))}, err
}

func (a *App) accountFile(r *http.Request) (file string, exists bool) {
	file = filepath.Join(a.accounts, hex.EncodeToString([]byte(r.PathValue("name"))))
	_, err := os.Stat(file) //nolint:gosec // G703: the name is in hex
	return file, err == nil
}

func (a *App) logIn(w http.ResponseWriter, r *http.Request) {
	if _, exists := a.accountFile(r); !exists {
		http.Error(w, "You have no account in this application.", http.StatusForbidden)
		return
	}
	if err := a.License.MayLogIn(); err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	fmt.Fprintln(w, "Welcome.")
}

func (a *App) showStatus(w http.ResponseWriter, _ *http.Request) {
	fmt.Fprintln(w, strings.Join(a.License.Status().Text, "\n"))
}

func (a *App) addAccount(w http.ResponseWriter, r *http.Request) {
	var err error
	if file, exists := a.accountFile(r); !exists {
		err = a.License.Add(r.Context(), "primary", func() error { return os.WriteFile(file, nil, 0o600) })
	}
	switch denial, denied := errors.AsType[*client.Error](err); {
	case denied:
		http.Error(w, denial.Detail+"\n"+denial.Advice(), http.StatusConflict)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		a.showStatus(w, r)
	}
}

func (a *App) removeAccount(w http.ResponseWriter, r *http.Request) {
	file, _ := a.accountFile(r)
	if err := os.RemoveAll(file); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_ = a.License.Renew(r.Context()) // if it fails, a later renewal reports the free seat
	a.showStatus(w, r)
}
