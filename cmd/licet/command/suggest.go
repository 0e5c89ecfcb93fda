package command

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/internal/humanize"
)

// The placeholders in the help of the arguments and flags that get a suggestion.
const (
	poolName     = "POOL"
	productName  = "PRODUCT"
	contractName = "CONTRACT"
	customerName = "CUSTOMER"
)

// The limits of a search for similar names.
const (
	suggestionTime      = 2 * time.Second
	suggestionPageSize  = 200
	suggestionPoolReads = 20
)

// missingNames has the codes that say that a name was not found, each with the kind of name and the fact that has it.
var missingNames = map[apiv1.Code]struct{ kind, fact string }{
	apiv1.CodePoolNotFound:      {poolName, "pool"},
	apiv1.CodeNoPool:            {productName, "product"},
	apiv1.CodeProductNotInPool:  {productName, "product"},
	apiv1.CodeProductNotGranted: {productName, "product"},
	apiv1.CodeContractNotFound:  {contractName, "contract"},
	apiv1.CodeCustomerNotFound:  {customerName, "wanted"},
}

// traffic remembers how a verb has connected to the cluster, and what it has read last. It is safe for concurrent use,
// and a nil traffic remembers nothing.
type traffic struct {
	mu       sync.Mutex
	options  *client.Options
	lastRead any
}

func (t *traffic) update(change func(*traffic)) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	change(t)
}

// suspect is a name that may be mistyped. facts are those of the error, which may name a product's pool or contract.
type suspect struct {
	kind, name string
	facts      map[string]apiv1.Fact
}

// withSuggestion adds "Did you mean …?" to the result of a verb that has not found a pool, product, contract or
// customer. It leaves JSON alone, and never contacts a cluster that the verb hasn't.
func (s *Session) withSuggestion(err error) error {
	var options *client.Options
	var lastRead any
	s.traffic.update(func(t *traffic) { options, lastRead = t.options, t.lastRead })
	if options == nil || s.JSON() {
		return err
	}

	if err != nil {
		next, suspects := s.suspectsOfError(err)
		if question := s.didYouMean(*options, suspects); question != "" {
			*next = humanize.JoinNonEmpty(" ", question, *next)
		}
		return err
	}
	// An empty result is a success, for which a script should not pay with further requests.
	if s.Short() || s.AtTerminal() {
		if question := s.didYouMean(*options, s.suspectsOfAnswer(lastRead)); question != "" {
			s.Note("%s", question)
		}
	}
	return nil
}

// suspectsOfError returns the names that may have caused an error, and the error's next step.
func (s *Session) suspectsOfError(err error) (next *string, suspects []suspect) {
	if failure, ok := errors.AsType[*Failure](err); ok {
		if failure.Exit != ExitNotFound {
			return nil, nil
		}
		return &failure.Next, s.typedNames()
	}
	e, ok := errors.AsType[*client.Error](err)
	switch {
	case !ok:
		return nil, nil
	case e.Code == apiv1.CodeForbidden: // a token for some pools isn't told whether another pool exists
		return &e.Next, s.typedNames()
	}
	return &e.Next, s.suspectsOfCode(e.Code, e.Facts)
}

func (s *Session) suspectsOfCode(code apiv1.Code, facts map[string]apiv1.Fact) []suspect {
	missing, ok := missingNames[code]
	if !ok {
		return nil
	}
	if name, ok := facts[missing.fact]; ok {
		return []suspect{{missing.kind, name.String(), facts}}
	}
	return slices.DeleteFunc(s.typedNames(), func(x suspect) bool { return x.kind != missing.kind })
}

// suspectsOfAnswer returns the names that an explanation has not found, or the filters of an empty list.
func (s *Session) suspectsOfAnswer(value any) (suspects []suspect) {
	if explanation, ok := value.(*apiv1.Explanation); ok {
		for _, c := range explanation.Conditions {
			suspects = append(suspects, s.suspectsOfCode(c.Code, c.Facts)...)
		}
		return suspects
	}
	if value == nil || !PrintsList(s.Name(), s.Command) || !isEmptyList(reflect.ValueOf(value).Elem()) {
		return nil
	}
	return s.typedNames()
}

// isEmptyList reports whether a value is one of the API's lists, such as apiv1.LeaseList, and has no items.
func isEmptyList(value reflect.Value) bool {
	if value.Kind() != reflect.Struct || !strings.HasSuffix(value.Type().Name(), "List") {
		return false
	}
	for _, field := range value.Fields() {
		if field.Kind() == reflect.Slice && field.Len() > 0 {
			return false
		}
	}
	return true
}

// typedNames returns the pools, products, contracts and customers on the command line.
func (s *Session) typedNames() (names []suspect) {
	add := func(placeholder, name string) {
		kind := strings.Trim(placeholder, "[]")
		isName := slices.Contains([]string{poolName, productName, contractName, customerName}, kind)
		if isName && name != "" && name != OmittedArg {
			names = append(names, suspect{kind: kind, name: name})
		}
	}

	placeholders := strings.Fields(s.Command.ArgsUsage)
	for i := range min(len(placeholders), len(s.Args)) {
		add(placeholders[i], s.Args[i])
	}
	for _, flag := range s.Command.Flags {
		if _, repeatable := flagArity(flag); !repeatable {
			placeholder, _ := DescribeFlag(flag)
			add(placeholder, s.String(flag.Names()[0]))
		}
	}
	return names
}

// didYouMean suggests a name for the first suspect that doesn't exist and is like one that does, or returns "".
func (s *Session) didYouMean(options client.Options, suspects []suspect) string {
	if len(suspects) == 0 {
		return ""
	}
	c, err := client.New(options)
	if err != nil {
		return ""
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(s.Ctx(), suggestionTime)
	defer cancel()

	for _, x := range suspects {
		search := nameSearch{c, x}
		known := search.candidates(ctx)
		if s.Command.ArgsUsage == "[POOL]" && PrintsList(s.Name(), s.Command) && slices.Contains(s.Args, x.name) {
			search.kind = productName // the argument of `licet lease list` may also be a product
			known = append(known, search.candidates(ctx)...)
		}
		if guess := closestName(x.name, known); guess != "" && !slices.Contains(known, x.name) {
			return "Did you mean " + humanize.ShellQuote(guess) + "?"
		}
	}
	return ""
}

// nameSearch lists the names that a suspect may stand for. It uses the caller's own credentials, so it finds only what
// the caller may list anyway. A request that fails finds nothing.
type nameSearch struct {
	client *client.Client
	suspect
}

// candidates returns the first page of names. If there are more, it adds a page for each third of the suspect, because
// two typos leave one third intact.
func (n nameSearch) candidates(ctx context.Context) []string {
	const parts = 3
	list := map[string]func(ctx context.Context, before, part string) (names []string, more bool){
		poolName: n.pools, productName: n.products, contractName: n.contracts, customerName: n.customers,
	}[n.kind]

	names, more := list(ctx, "", "")
	letters := []rune(n.name)
	for i := 0; more && i < parts; i++ {
		from, to := i*len(letters)/parts, (i+1)*len(letters)/parts
		found, _ := list(ctx, string(letters[:from]), string(letters[from:to]))
		names = append(names, found...)
	}
	return names
}

func (n nameSearch) pools(ctx context.Context, _, part string) (names []string, more bool) {
	pools, more := n.productsByPool(ctx, part)
	if len(pools) > 0 || part != "" {
		return slices.Sorted(maps.Keys(pools)), more
	}
	return n.poolsOfToken(ctx), false
}

func (n nameSearch) poolsOfToken(ctx context.Context) []string {
	if caller, err := n.client.Principal(ctx, client.Stale()); err == nil {
		return caller.Value.Pools
	}
	return nil
}

// productsByPool lists the pools whose names contain part. Somebody who may not do so gets the pools that they can use.
func (n nameSearch) productsByPool(ctx context.Context, part string) (pools map[string][]string, more bool) {
	pools = map[string][]string{}
	all, err := n.client.Pools(ctx, client.PoolPage{Limit: suggestionPageSize}, client.Stale(), client.Search(part))
	if err == nil {
		for _, pool := range all.Value.Pools {
			pools[pool.Definition.Name] = slices.Collect(maps.Keys(pool.Definition.Products))
		}
		return pools, all.Value.Next != ""
	}

	if mine, err := n.client.MyPools(ctx, "", suggestionPageSize, client.Stale()); err == nil {
		for _, pool := range mine.Value.Pools {
			for _, product := range pool.Products {
				pools[pool.Name] = append(pools[pool.Name], product.Name)
			}
		}
	}
	return pools, false
}

// products prefers those of the contract or the pool that the error names.
func (n nameSearch) products(ctx context.Context, _, _ string) (names []string, more bool) {
	if id, ok := n.facts["contract"]; ok {
		if contract, err := n.client.Contract(ctx, id.String(), client.Stale()); err == nil {
			return slices.Sorted(maps.Keys(contract.Value.Products)), false
		}
	}
	if name, ok := n.facts["pool"]; ok {
		if own := n.productsOf(ctx, name.String()); own != nil {
			return own, false
		}
	}

	pools, _ := n.productsByPool(ctx, "")
	names = slices.Concat(slices.Collect(maps.Values(pools))...)
	if len(pools) == 0 { // a client's token may read its pools, but only one by one
		own := n.poolsOfToken(ctx)
		for _, pool := range own[:min(len(own), suggestionPoolReads)] {
			names = append(names, n.productsOf(ctx, pool)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), false
}

func (n nameSearch) productsOf(ctx context.Context, name string) []string {
	if pool, err := n.client.Pool(ctx, name, client.Stale()); err == nil {
		return slices.Sorted(maps.Keys(pool.Value.Definition.Products))
	}
	return nil
}

// contracts can't be searched, but they are sorted, so it lists those that follow the text before the part.
func (n nameSearch) contracts(ctx context.Context, before, _ string) (names []string, more bool) {
	list, err := n.client.Contracts(ctx, client.ContractPage{After: before, Limit: suggestionPageSize}, client.Stale())
	if err != nil {
		return nil, false
	}
	for _, contract := range list.Value.Contracts {
		names = append(names, contract.ID)
	}
	return names, list.Value.Next != ""
}

func (n nameSearch) customers(ctx context.Context, _, part string) (names []string, more bool) {
	list, err := n.client.Customers(ctx, "", suggestionPageSize, client.Stale(), client.Search(part))
	if err != nil {
		return nil, false
	}
	for _, customer := range list.Value.Customers {
		names = append(names, customer.Name, customer.ID)
	}
	return names, list.Value.Next != ""
}
