package api

import (
	"cmp"
	"maps"
	"path"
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
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/fsm/rules"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/names"
)

func (s *service) getConfiguration(c *call, v *fsm.View) (any, error) {
	out := convert.Configuration(v, c.principal, s.nowMs())
	if c.customer != "" {
		return out, nil
	}
	return c.withETag(v.ConfigurationRevision(), out), nil
}

// configure applies a change of the configuration (rule G1). configuration_result.go describes its outcome.
func (s *service) configure(c *call) (any, error) {
	r := &changeReader{service: s, call: c, command: new(fsmpb.Configure), names: map[string][]apiv1.ObjectName{}}
	if err := r.read(); err != nil {
		return nil, err
	}
	if c.customer != "" && c.expectedRevision != 0 {
		return nil, problems.Forbidden(c.principal, "the configuration's revision is not a hosted customer's")
	}

	var err error
	if c.pinnedView, err = s.leaderView(c); err != nil {
		return nil, err
	}
	if hasRight(c.principal, roles.MayAdminister) {
		r.command.CallerExpiryMs = c.principal.ExpiryMs
	}
	for _, resolve := range r.resolvers {
		if err := resolve(); err != nil {
			return nil, err
		}
	}
	if err := r.checkAgainstState(); err != nil {
		return nil, err
	}
	r.formerNames = spelling.ReplaceFormerNames(c.pinnedView, r.command, r.reusedNames, r.names)

	if c.dryRun && hasRight(c.principal, roles.MayRead) && !hasRight(c.principal, roles.MayAdminister) {
		c.principal.Role = roles.Operator // a dry run shows an auditor nothing that they can't read
	}
	outcome, err := s.runCommand(c, fsm.BodyOf(r.command))
	if err != nil {
		return nil, withFieldOfHint(problems.From(err))
	}
	return r.describe(outcome)
}

// checkAgainstState rejects a change that would lose what the request doesn't mention, or history.
func (r *changeReader) checkAgainstState() (err error) {
	c, v, command := r.call, r.call.pinnedView, r.command
	if r.hasPath && !v.HasRule(rules.SequencesHavePaths) {
		// licet sends a pipeline's number unasked, which must neither fail the job nor finalise an upgrade.
		command.Sequence, command.Source, command.Path = 0, "", ""
	}

	var kept []string
	for _, x := range keptOfSettings(v, command) {
		kept = append(kept, "the setting "+x.Field)
	}
	for _, x := range command.Pools {
		if !x.Active && keptOfPool(v, command, x) != nil {
			kept = append(kept, "the inactive pool "+x.Pool.Name)
		}
		x.Active = x.Active && v.HasRule(rules.FilesKeepTheUnmentioned) // the earlier rules activate it anyway
	}
	if command.Inactive {
		err = r.requireSupport(c, rules.FilesKeepTheUnmentioned, "--inactive", "write `inactive: true` into the files")
	} else if len(kept) > 0 {
		err = r.requireSupport(c, rules.FilesKeepTheUnmentioned, "keeping "+humanize.AbbreviateList(kept)+" unchanged",
			"write what you want to keep into the files")
	}
	if err == nil {
		r.deletions, err = r.guardHistory(c, v, v.SettingsAfter(command), r.deletesHistory)
	}
	return err
}

// withFieldOfHint adds the fact "field", by which a client finds the line of a file. A hint begins with a field's path.
func withFieldOfHint(p *problems.Problem) *problems.Problem {
	if field, _, ok := strings.Cut(p.Hint, ":"); ok {
		return p.WithFact("field", apiv1.Text(field))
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
	// resolvers has the second results of the objectReaders.
	resolvers []func() error
	// reusedNames has the names that the request gives to newcomers, and formerNames those that were replaced.
	reusedNames map[string]uint64
	formerNames []apiv1.FormerName
	// hasPath and deletesHistory say whether the request has the fields path and delete_history.
	hasPath, deletesHistory bool
	// deletions describes the history that the new settings delete.
	deletions []string
}

// objectReader adds one object to the command, and returns its name. Its second result, which may be nil, gives the
// object's names the spelling that its single command would give them. That needs the leader's state, so it is called
// only if the whole body is well-formed.
type objectReader func(*request.Form) (apiv1.ObjectName, func() error)

// read reads the body. Each object gets a form of its own, so that its errors can say which it is.
func (r *changeReader) read() error {
	var malformed error
	add := func(list string, read objectReader) func(*request.Form) {
		return func(f *request.Form) {
			malformed = cmp.Or(malformed, r.readObject(list, request.NewForm(f.Fields), read))
			f.Skip()
		}
	}

	form := r.call.form
	form.Require("define")
	form.Object("define", func(f *request.Form) {
		f.Object("settings", add(fsm.ObjectSettings, r.readSettings))
		f.Objects("prices", plain.MaxConfigured, add(fsm.ObjectPrice, r.readPrice))
		f.Object("groups", func(groupList *request.Form) {
			if len(groupList.Fields) > groups.MaxGroups {
				groupList.Rejectf("groups", "%d groups exceed the limit of %d", len(groupList.Fields), groups.MaxGroups)
				groupList.Skip()
				return
			}
			for _, name := range slices.Sorted(maps.Keys(groupList.Fields)) {
				groupList.Object(name, add(fsm.ObjectGroup, r.groupReader(name)))
			}
		})
		f.Objects("quotas", plain.MaxConfigured, add(fsm.ObjectQuota, r.readQuota))
		f.Objects("pools", plain.MaxConfigured, add(fsm.ObjectPool, r.readPool))
		f.Objects("instances", plain.MaxConfigured, add(fsm.ObjectInstance, r.readInstance))
		f.Objects("tokens", plain.MaxConfigured, add(fsm.ObjectToken, r.readToken))
		f.Objects("webhooks", plain.MaxConfigured, add(fsm.ObjectWebhook, r.readWebhook))
		f.Object("reused_names", r.readReusedNames)
	})
	form.Objects("unlisted", plain.MaxConfigured, add(fsm.ObjectUnlisted, r.readUnlisted))
	r.command.Prune, r.command.Inactive = form.Bool("prune"), form.Bool("inactive")
	r.deletesHistory = form.Bool("delete_history")

	r.command.ResetSource = form.OptionalText("reset_source", plain.CheckLine)
	r.command.Sequence, r.command.Source = form.Number("sequence", 1, request.MaxID), form.OptionalName("source")
	if given := form.OptionalText("path", plain.CheckLine); given != "" {
		r.hasPath, r.command.Path = true, path.Clean("/" + given)[1:]
	}
	if r.command.Sequence != 0 {
		r.command.Source = cmp.Or(r.command.Source, "default")
	} else if r.command.Source != "" || r.hasPath {
		form.Rejectf("sequence", "sequence: a source needs a number")
	}
	return cmp.Or(form.Finish(), malformed)
}

func (r *changeReader) readObject(list string, f *request.Form, read objectReader) error {
	name, resolve := read(f)
	name.Kind = cmp.Or(name.Kind, list)
	r.names[list] = append(r.names[list], name)

	position := int64(len(r.names[list]))
	locate := func(err error) error {
		if err == nil {
			return nil
		}
		return problems.From(err).WithFact("object", apiv1.Text(list)).WithFact("position", apiv1.Number(position))
	}
	if resolve != nil {
		r.resolvers = append(r.resolvers, func() error { return locate(resolve()) })
	}
	return locate(f.Finish())
}

func (r *changeReader) normalise(single proto.Message) error {
	return r.normaliseCommand(r.call, fsm.BodyOf(single))
}

func (r *changeReader) readSettings(f *request.Form) (apiv1.ObjectName, func() error) {
	r.command.Settings = new(fsmpb.Settings)
	f.FillMessage(noun.SettingsChangeFields, r.command.Settings)
	return apiv1.ObjectName{}, func() error { return r.normalise(&fsmpb.PutSettings{Settings: r.command.Settings}) }
}

func (r *changeReader) readPrice(f *request.Form) (apiv1.ObjectName, func() error) {
	name := apiv1.ObjectName{Name: f.Name("product"), Vendor: f.Name("vendor")}
	f.Require("cents")
	price := &fsmpb.Quantity{N: f.Number("cents", 0, base.MaxPrice)}
	r.command.Prices = append(r.command.Prices, price)
	return name, func() (err error) {
		price.Name, err = r.priceKey(name)
		return err
	}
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
	return func(f *request.Form) (apiv1.ObjectName, func() error) {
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
		return apiv1.ObjectName{Name: name}, func() error { return r.normalise(group) }
	}
}

func (r *changeReader) readQuota(f *request.Form) (apiv1.ObjectName, func() error) {
	quota := new(fsmpb.ShareRecord)
	f.FillMessage(noun.QuotaConfigurationFields, quota)
	r.command.Quotas = append(r.command.Quotas, quota)
	return apiv1.ObjectName{Name: quota.Site, Contract: quota.Contract}, func() (err error) {
		quota.Contract, err = r.contractKey(r.call, quota.Contract)
		return err
	}
}

func (r *changeReader) readPool(f *request.Form) (apiv1.ObjectName, func() error) {
	pool := &fsmpb.PoolConfiguration{Pool: new(fsmpb.Pool), Inactive: f.Bool("inactive"), Active: f.Bool("active")}
	if pool.Inactive && pool.Active {
		f.Rejectf("active", "active: a pool can't be both active and inactive")
	}
	f.Require("definition")
	f.Object("definition", func(d *request.Form) { d.FillMessage(noun.PoolDefinitionFields, pool.Pool) })
	r.command.Pools = append(r.command.Pools, pool)
	return apiv1.ObjectName{Name: pool.Pool.Name}, func() error { return r.normalise(&fsmpb.PutPool{Pool: pool.Pool}) }
}

func (r *changeReader) readInstance(f *request.Form) (apiv1.ObjectName, func() error) {
	x := new(fsmpb.InstanceConfiguration)
	f.FillMessage(noun.InstanceConfigurationFields, x)
	r.command.Instances = append(r.command.Instances, x)

	return apiv1.ObjectName{Name: x.Name, Contract: x.Contract}, func() error {
		single := &fsmpb.CreateInstance{Contract: x.Contract, Allocation: x.Allocation}
		err := r.normalise(single)
		x.Contract = single.Contract
		slices.SortFunc(x.Allocation, func(a, b *fsmpb.Quantity) int { return cmp.Compare(a.Name, b.Name) })
		x.Follow = convert.List(x.Follow, spelling.AreaSpeller(r.call.pinnedView, x.Contract, 0))
		return err
	}
}

func (r *changeReader) readToken(f *request.Form) (apiv1.ObjectName, func() error) {
	x := &fsmpb.TokenConfiguration{
		Token: readNewToken(f), Id: f.Number("id", 1, request.MaxID), Recreate: f.Bool("recreate"),
		Instance: f.OptionalName("instance"), Contract: f.OptionalText("contract", signed.CheckContractName),
	}
	r.command.Tokens = append(r.command.Tokens, x)
	if (x.Instance == "") != (x.Contract == "") {
		f.Rejectf("instance", "instance: name both the instance and its contract")
	}
	position := len(r.command.Tokens)
	return apiv1.ObjectName{Name: x.Token.Name}, func() error { return r.resolveToken(x, position) }
}

func (r *changeReader) resolveToken(x *fsmpb.TokenConfiguration, position int) error {
	err := r.normalise(x.Token)
	if err == nil && x.Contract != "" {
		x.Contract, err = r.contractKey(r.call, x.Contract)
	}
	if err != nil {
		return err
	}

	secret, err := r.tokenSecret(position)
	giveSecret(x.Token, secret, false)
	return cmp.Or(err, r.bindTokenToVendor(r.call, x.Token))
}

// tokenSecret derives the secret of the token at a position, as commitNewToken does. No request id has a slash.
func (r *changeReader) tokenSecret(position int) ([]byte, error) {
	return r.Node.TokenSecret(r.call.actor, r.call.requestID+"/"+strconv.Itoa(position))
}

func (r *changeReader) readWebhook(f *request.Form) (apiv1.ObjectName, func() error) {
	webhook := &fsmpb.PutWebhook{
		Name:  f.Name("name"),
		Url:   f.OptionalText("url", checkWebhookURL),
		Kinds: f.Texts("kinds", len(notices.NoticeKinds()), checkNoticeKind),
	}
	r.command.Webhooks = append(r.command.Webhooks, webhook)
	return apiv1.ObjectName{Name: webhook.Name}, nil
}

func (r *changeReader) readReusedNames(f *request.Form) {
	if len(f.Fields) > plain.MaxConfigured {
		f.Rejectf("reused_names", "%d names exceed the limit of %d", len(f.Fields), plain.MaxConfigured)
		f.Skip()
		return
	}

	r.reusedNames = map[string]uint64{}
	for _, name := range slices.Sorted(maps.Keys(f.Fields)) {
		if err := request.CheckPerson("reused_names", name); err != nil {
			f.Rejectf(name, "%.200s", err.Error())
		}
		r.reusedNames[names.Key(name)] = f.Number(name, 1, request.MaxID)
	}
}

func (r *changeReader) readUnlisted(f *request.Form) (apiv1.ObjectName, func() error) {
	name := apiv1.ObjectName{
		Kind: f.OneOf("kind", fsm.ObjectSettings, fsm.ObjectPrice, fsm.ObjectGroup, fsm.ObjectQuota, fsm.ObjectPool,
			fsm.ObjectInstance, fsm.ObjectToken, fsm.ObjectWebhook),
		Name:     f.OptionalText("name", plain.CheckLine),
		Contract: f.OptionalText("contract", signed.CheckContractName),
		Vendor:   f.OptionalName("vendor"),
		ID:       f.Number("id", 1, request.MaxID),
	}
	x := &fsmpb.ObjectName{Kind: name.Kind, Name: name.Name, Id: name.ID}
	r.command.Unlisted = append(r.command.Unlisted, x)

	return name, func() (err error) {
		switch name.Kind {
		case fsm.ObjectToken:
			x.Name = ""
		case fsm.ObjectPrice:
			x.Name, err = r.priceKey(name)
		case fsm.ObjectQuota, fsm.ObjectInstance:
			x.Contract, err = r.contractKey(r.call, name.Contract)
		}
		return err
	}
}
