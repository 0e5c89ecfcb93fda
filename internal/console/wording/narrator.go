// Package wording turns audit entries, seat events and denials into sentences, with links to the people and objects
// that they name.
package wording

import (
	"strconv"
	"strings"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/console/web"
)

// Narrator builds sentences about past events. The objects that they name may have been deleted, so it links only to
// those that still exist.
type Narrator struct {
	*web.Request
	// currentNames caches the name of the object at each path, or "" if there is none.
	currentNames map[string]string
}

// NewNarrator returns a narrator for one request.
func NewNarrator(req *web.Request) *Narrator { return &Narrator{req, map[string]string{}} }

// ObjectLink returns the name of a pool, instance, group or contract, as a link if the user can open it.
func (n *Narrator) ObjectLink(kind, key string) ui.Link {
	target := ui.Path(kind+"s", key)
	name, cached := n.currentNames[target]
	if !cached {
		name = n.lookUpName(kind, key)
		n.currentNames[target] = name
	}
	if name == "" {
		return ui.Link{Text: key}
	}
	return ui.Link{Text: name, URL: target}
}

// lookUpName returns an object's current name, or "" if the user can't read the object.
func (n *Narrator) lookUpName(kind, key string) string {
	var err error
	switch kind {
	case "pool":
		_, err = n.Client.Pool(n.Ctx, key, web.LocalRead)
	case "group":
		_, err = n.Client.Group(n.Ctx, key, web.LocalRead)
	case "contract":
		_, err = n.Client.Contract(n.Ctx, key, web.LocalRead)
	case "instance":
		serial, _ := strconv.ParseUint(key, 10, 64) // there is no instance 0
		if resp, err := n.Client.Instance(n.Ctx, serial, web.LocalRead); err == nil {
			return resp.Value.Name
		}
		return ""
	}
	if err == nil {
		return key
	}
	return ""
}

// describeObject returns a phrase such as "pool lab", or "a pool" if the key is empty.
func (n *Narrator) describeObject(kind, key string) ui.Phrase {
	if key == "" {
		article := "a "
		if kind == "instance" {
			article = "an "
		}
		return ui.PlainPhrase(article + kind)
	}
	return ui.Phrase{{Text: kind + " "}, n.ObjectLink(kind, key)}
}

// LinkPoolIn links the name after "pool" or "Pool" in a sentence to the pool's page.
func (n *Narrator) LinkPoolIn(text, pool string) ui.Phrase {
	// Leave out the first letter, to match both "pool" and "Pool".
	before, after, found := strings.Cut(text, "ool "+pool)
	if !found || pool == "" {
		return ui.PlainPhrase(text)
	}
	return ui.Phrase{{Text: before + "ool "}, n.ObjectLink("pool", pool)}.Append(after)
}
