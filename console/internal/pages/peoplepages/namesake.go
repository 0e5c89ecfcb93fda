package peoplepages

import (
	"context"
	"net/http"
	"slices"

	"github.com/licet/licet/admin/ui"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/console/internal/web"
)

// offerChoices lets the user say whom a block or an erasure is for, if its preview finds that the name may be several
// people's (rules R4, R7). The form must have its DryRun and Apply.
func offerChoices(req *web.Request, form *ui.Form, name string) {
	if req.HTTP.Method != http.MethodPost && !form.DryRunOnOpen {
		return
	}

	everybody, exact := false, false
	everybodyField := form.AddCheckbox("everybody", "Apply this to everybody who is called "+name, &everybody)
	everybodyField.SetHint("To choose one hosted customer instead, open this form from that customer's user.")
	exactField := form.AddCheckbox("exact", "Block only the name "+name, &exact)
	exactField.SetHint("If the other name is theirs too, block it afterwards.")
	withChoices := func(ctx context.Context) context.Context {
		if everybody || req.Query.Has("everywhere") {
			ctx = client.WithEverywhere(ctx)
		}
		if exact {
			ctx = client.WithExactName(ctx)
		}
		return ctx
	}

	dryRun, apply := form.DryRun, form.Apply
	form.Apply = func(ctx context.Context) (string, error) { return apply(withChoices(ctx)) }
	form.DryRun = func(ctx context.Context) ([]string, error) {
		lines, err := dryRun(withChoices(ctx))
		form.Fields = slices.DeleteFunc(form.Fields, func(field *ui.Field) bool {
			return field == everybodyField && !everybody && client.CodeOf(err) != apiv1.CodePersonAmbiguous ||
				field == exactField && !exact && client.CodeOf(err) != apiv1.CodeLoginAmbiguous
		})
		return lines, err
	}
}
