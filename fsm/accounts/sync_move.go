package accounts

import (
	"cmp"
	"slices"

	"github.com/licet/licet/fsm/internal/lists"
	"github.com/licet/licet/fsm/rules"
)

// route holds the active accounts that a sync has yet to move from one area to another, in the order of the list.
type route struct {
	from, to string
	pending  []listedAccount
}

// moveAccounts moves active accounts to their listed areas, as far as licenses are or become free there. The others
// stay active in their old areas (rule A3).
func (r *syncRun) moveAccounts() {
	if r.HasRule(rules.DirectoriesDecide) {
		r.moveAlongRoutes()
	}
	for _, m := range r.moving {
		if area := r.list[m.listIndex].Area; r.isFull(area) {
			r.setResult(m.listIndex, syncNotMoved)
			lists.AddOnce(&r.fullAreas, area)
		} else {
			r.move(m)
		}
	}
}

func (r *syncRun) move(m listedAccount) {
	r.changeAccount(r.instance, m.account, r.list[m.listIndex].Area, NotBlocked)
	lists.AddOnce(&r.vacatedAreas, m.account.Area)
	r.setResult(m.listIndex, syncMoved)
}

// moveAlongRoutes makes every possible move, and leaves the others in r.moving. Routes take turns by the names of their
// areas, so that the order of the list has no effect on the numbers of users.
func (r *syncRun) moveAlongRoutes() {
	var routes []*route
	exits := map[string][]*route{}
	for _, m := range r.moving {
		from, to := m.account.Area, r.list[m.listIndex].Area
		n, found := slices.BinarySearchFunc(exits[from], to, func(x *route, to string) int {
			return cmp.Compare(x.to, to)
		})
		if !found {
			exits[from] = slices.Insert(exits[from], n, &route{from: from, to: to})
		}
		exits[from][n].pending = append(exits[from][n].pending, m)
	}
	for _, area := range r.instance.Allocation {
		routes = append(routes, exits[area.Name]...)
	}

	for moved := true; moved; {
		moved = false
		for _, x := range routes {
			for r.advance(r.chain(exits, x, x.from, map[string]bool{})) {
				moved = true
			}
		}
	}
	r.moving = slices.DeleteFunc(r.moving, func(m listedAccount) bool { return r.results[m.listIndex] != 0 })
}

// chain returns routes that make room for each other, with first at the end, or nil. They lead to an area with a free
// license, or back to origin, as when two users swap areas. Nobody enters an area that has too many users.
func (r *syncRun) chain(exits map[string][]*route, first *route, origin string, seen map[string]bool) []*route {
	if len(first.pending) == 0 || seen[first.to] {
		return nil
	}
	seen[first.to] = true
	if r.activeCount(r.instance, first.to) > r.ceilings.Get(first.to) {
		return nil
	}
	if first.to == origin || !r.isFull(first.to) {
		return []*route{first}
	}
	for _, next := range exits[first.to] {
		if rest := r.chain(exits, next, origin, seen); rest != nil {
			return append(rest, first)
		}
	}
	return nil
}

// advance moves as many accounts as possible along a chain, and reports whether there was one.
func (r *syncRun) advance(chain []*route) bool {
	if chain == nil {
		return false
	}
	isCircle := chain[0].to == chain[len(chain)-1].from
	isDone := func(x *route) bool { return len(x.pending) == 0 }
	for !slices.ContainsFunc(chain, isDone) && (isCircle || !r.isFull(chain[0].to)) {
		for _, x := range chain {
			r.move(x.pending[0])
			x.pending = x.pending[1:]
		}
	}
	return true
}
