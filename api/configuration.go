package api

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/convert"
	"github.com/licet/licet/api/internal/problems"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/spelling"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/seats"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/input/names"
)

func (s *service) getConfiguration(c *call, v *fsm.View) (any, error) {
	return convert.Configuration(v, c.principal, s.nowMs()), nil
}

// configure applies a change of the configuration (rule G1). configuration_result.go describes its outcome.
func (s *service) configure(c *call) (any, error) {
	r := &changeReader{service: s, call: c, command: new(fsmpb.Configure), names: map[string][]apiv1.ObjectName{}}
	pending := r.collect()
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	err := s.requireSupport(c, rules.ConfigurationsApplyAtOnce, "applying a configuration", "use the single commands")
	if err != nil {
		return nil, err
	}
	if c.pinnedView, err = s.leaderView(c); err != nil {
		return nil, err
	}
	for _, read := range pending {
		if err := read(); err != nil {
			return nil, err
		}
	}

	if c.dryRun && hasRight(c.principal, roles.MayRead) && !hasRight(c.principal, roles.MayAdminister) {
		c.principal.Role = roles.Operator // a dry run shows an auditor nothing that they can't read
	}
	outcome, err := s.runCommand(c, fsm.BodyOf(r.command))
	if err != nil {
		return nil, withFieldOfHint(problems.From(err))
	}
	return r.describe(outcome)
}

// withFieldOfHint adds the fact "field", by which a client finds the line of a file. A hint begins with a field's path.
func withFieldOfHint(p *problems.Problem) *problems.Problem {
	if path, _, ok := strings.Cut(p.Hint, ":"); ok {
		return p.WithFact("field", apiv1.Text(path))
	}
	return p
}

// changeReader turns the body of a request into a Configure.
type changeReader struct {
	*service
	call    *call
	command *fsmpb.Configure
	// names has the objects of each of the command's lists, as the request names them.
	names map[string][]apiv1.ObjectName
}

// objectReader adds one object to the command, and returns its name.
type objectReader func(*request.Form) (apiv1.ObjectName, error)

// collect checks the outline of the body, and returns a function for each object that reads it. Each object gets a
// form of its own, so that its errors can say which it is.
func (r *changeReader) collect() (pending []func() error) {
	add := func(list string, read objectReader) func(*request.Form) {
		return func(f *request.Form) {
			own := request.NewForm(f.Fields)
			f.Skip()
			pending = append(pending, func() error { return r.readObject(list, own, read) })
		}
	}

	form := r.call.form
	form.Require("define")
	form.Object("define", func(f *request.Form) {
		f.Object("settings", add(fsm.ObjectSettings, r.readSettings))
		f.Objects("prices", plain.MaxConfigured, add(fsm.ObjectPrice, r.readPrice))
		f.Object("groups", func(groups *request.Form) {
			if len(groups.Fields) > seats.MaxGroups {
				groups.Rejectf("groups", "%d groups exceed the limit of %d", len(groups.Fields), seats.MaxGroups)
				groups.Skip()
				return
			}
			for _, name := range slices.Sorted(maps.Keys(groups.Fields)) {
				groups.Object(name, add(fsm.ObjectGroup, r.groupReader(name)))
			}
		})
		f.Objects("quotas", plain.MaxConfigured, add(fsm.ObjectQuota, r.readQuota))
		f.Objects("pools", plain.MaxConfigured, add(fsm.ObjectPool, r.readPool))
		f.Objects("instances", plain.MaxConfigured, add(fsm.ObjectInstance, r.readInstance))
		f.Objects("tokens", plain.MaxConfigured, add(fsm.ObjectToken, r.readToken))
		f.Objects("webhooks", plain.MaxConfigured, add(fsm.ObjectWebhook, r.readWebhook))
	})
	form.Objects("unlisted", plain.MaxConfigured, add(fsm.ObjectUnlisted, r.readUnlisted))
	r.command.Prune = form.Bool("prune")
	return pending
}

func (r *changeReader) readObject(list string, f *request.Form, read objectReader) error {
	name, err := read(f)
	name.Kind = cmp.Or(name.Kind, list)
	r.names[list] = append(r.names[list], name)
	if err = cmp.Or(f.Finish(), err); err != nil {
		return problems.From(err).
			WithFact("object", apiv1.Text(list)).WithFact("position", apiv1.Number(int64(len(r.names[list]))))
	}
	return nil
}

// normalise gives an object's names the spelling that its single command would give them, unless its form has faults.
func (r *changeReader) normalise(f *request.Form, single proto.Message) error {
	if err := f.Finish(); err != nil {
		return err
	}
	return r.normaliseCommand(r.call, fsm.BodyOf(single))
}

func (r *changeReader) readSettings(f *request.Form) (apiv1.ObjectName, error) {
	r.command.Settings = new(fsmpb.Settings)
	f.FillMessage(noun.SettingsChangeFields, r.command.Settings)
	return apiv1.ObjectName{}, r.normalise(f, &fsmpb.PutSettings{Settings: r.command.Settings})
}

func (r *changeReader) readPrice(f *request.Form) (apiv1.ObjectName, error) {
	name := apiv1.ObjectName{Name: f.Name("product"), Vendor: f.Name("vendor")}
	f.Require("cents")
	key, err := r.priceKey(name)
	r.command.Prices = append(r.command.Prices, &fsmpb.Quantity{Name: key, N: f.Number("cents", 0, base.MaxPrice)})
	return name, err
}

// priceKey doesn't check the product, because a price outlasts its contract, and may come with a new pool.
func (r *changeReader) priceKey(name apiv1.ObjectName) (string, error) {
	id, known := r.call.pinnedView.VendorIDByName(name.Vendor)
	if !known {
		return "", problems.FromRefusal(refusals.New(refusals.VendorNotFound, "vendor", name.Vendor))
	}
	return base.ProductKey(id, name.Name), nil
}

func (r *changeReader) groupReader(name string) objectReader {
	return func(f *request.Form) (apiv1.ObjectName, error) {
		synced := f.Bool("synced")
		group := &fsmpb.ChangeGroup{
			Group: names.Person(name), Add: new(fsmpb.Members), Replace: !synced && !f.Has("remove"), Synced: &synced,
		}
		f.FillMessage(noun.GroupMembersFields, group.Add)
		f.Object("remove", func(inner *request.Form) {
			group.Remove = new(fsmpb.Members)
			inner.FillMessage(noun.GroupMembersFields, group.Remove)
		})
		if synced && group.Add.SizeVT()+group.Remove.SizeVT() > 0 {
			f.Rejectf("synced", "synced: such a group gets its members from a directory, so list none")
		}
		r.command.Groups = append(r.command.Groups, group)
		return apiv1.ObjectName{Name: name}, r.normalise(f, group)
	}
}

func (r *changeReader) readQuota(f *request.Form) (name apiv1.ObjectName, err error) {
	quota := new(fsmpb.ShareRecord)
	f.FillMessage(noun.QuotaConfigurationFields, quota)
	name = apiv1.ObjectName{Name: quota.Site, Contract: quota.Contract}
	quota.Contract, err = r.contractKey(r.call, quota.Contract)
	r.command.Quotas = append(r.command.Quotas, quota)
	return name, err
}

func (r *changeReader) readPool(f *request.Form) (apiv1.ObjectName, error) {
	pool := &fsmpb.PoolConfiguration{Pool: new(fsmpb.Pool), Inactive: f.Bool("inactive")}
	f.Require("definition")
	f.Object("definition", func(d *request.Form) { d.FillMessage(noun.PoolDefinitionFields, pool.Pool) })
	r.command.Pools = append(r.command.Pools, pool)
	return apiv1.ObjectName{Name: pool.Pool.Name}, r.normalise(f, &fsmpb.PutPool{Pool: pool.Pool})
}

func (r *changeReader) readInstance(f *request.Form) (apiv1.ObjectName, error) {
	x := new(fsmpb.InstanceConfiguration)
	f.FillMessage(noun.InstanceConfigurationFields, x)
	r.command.Instances = append(r.command.Instances, x)
	name := apiv1.ObjectName{Name: x.Name, Contract: x.Contract}

	single := &fsmpb.CreateInstance{Contract: x.Contract, Allocation: x.Allocation}
	err := r.normalise(f, single)
	x.Contract = single.Contract
	slices.SortFunc(x.Allocation, func(a, b *fsmpb.Quantity) int { return cmp.Compare(a.Name, b.Name) })
	x.Follow = convert.List(x.Follow, spelling.AreaSpeller(r.call.pinnedView, x.Contract, 0))
	return name, err
}

func (r *changeReader) readToken(f *request.Form) (apiv1.ObjectName, error) {
	x := &fsmpb.TokenConfiguration{
		Token: readNewToken(f), Id: f.Number("id", 1, request.MaxID), Recreate: f.Bool("recreate"),
		Instance: f.OptionalName("instance"), Contract: f.OptionalText("contract", signed.CheckContractName),
	}
	r.command.Tokens = append(r.command.Tokens, x)
	name := apiv1.ObjectName{Name: x.Token.Name}
	if (x.Instance == "") != (x.Contract == "") {
		f.Rejectf("instance", "instance: name both the instance and its contract")
	}
	err := r.normalise(f, x.Token)
	if err == nil && x.Contract != "" {
		x.Contract, err = r.contractKey(r.call, x.Contract)
	}
	if err != nil {
		return name, err
	}

	secret, err := r.tokenSecret(len(r.command.Tokens))
	giveSecret(x.Token, secret, false)
	return name, cmp.Or(err, r.bindTokenToVendor(r.call, x.Token))
}

// tokenSecret derives the secret of the token at a position, as commitNewToken does. No request id has a slash.
func (r *changeReader) tokenSecret(position int) ([]byte, error) {
	return r.Node.TokenSecret(r.call.actor, r.call.requestID+"/"+strconv.Itoa(position))
}

func (r *changeReader) readWebhook(f *request.Form) (apiv1.ObjectName, error) {
	webhook := &fsmpb.PutWebhook{
		Name:  f.Name("name"),
		Url:   f.OptionalText("url", checkWebhookURL),
		Kinds: f.Texts("kinds", len(notices.NoticeKinds()), checkNoticeKind),
	}
	r.command.Webhooks = append(r.command.Webhooks, webhook)
	return apiv1.ObjectName{Name: webhook.Name}, nil
}

func (r *changeReader) readUnlisted(f *request.Form) (name apiv1.ObjectName, err error) {
	name = apiv1.ObjectName{
		Kind: f.OneOf("kind", fsm.ObjectSettings, fsm.ObjectPrice, fsm.ObjectGroup, fsm.ObjectQuota, fsm.ObjectPool,
			fsm.ObjectInstance, fsm.ObjectToken, fsm.ObjectWebhook),
		Name:     f.OptionalText("name", plain.CheckLine),
		Contract: f.OptionalText("contract", signed.CheckContractName),
		Vendor:   f.OptionalName("vendor"),
		ID:       f.Number("id", 1, request.MaxID),
	}
	x := &fsmpb.ObjectName{Kind: name.Kind, Name: name.Name, Id: name.ID}
	r.command.Unlisted = append(r.command.Unlisted, x)

	switch name.Kind {
	case fsm.ObjectToken:
		x.Name = ""
	case fsm.ObjectPrice:
		x.Name, err = r.priceKey(name)
	case fsm.ObjectQuota, fsm.ObjectInstance:
		x.Contract, err = r.contractKey(r.call, name.Contract)
	}
	return name, err
}
