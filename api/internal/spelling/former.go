package spelling

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/accounts"
	"github.com/licet/licet/fsm/base"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/groups"
	"github.com/licet/licet/fsm/roles"
	"github.com/licet/licet/internal/humanize"
)

// Files may be older than a rename or an erasure (rule R10). The node replaces their former names before it sends the
// command, because an erased name must not enter the log again.

// ReplaceFormerNames replaces the former names in a command, and describes them. reused has the names that the files
// give to newcomers. objects names the objects of each of the command's lists.
func ReplaceFormerNames(
	v *fsm.View, cmd *fsmpb.Configure, reused map[string]uint64, objects map[string][]apiv1.ObjectName,
) (found []apiv1.FormerName) {
	u := v.NameUpdaterForFiles(reused)
	note := func(list string, index int) {
		for _, x := range u.TakeFound() {
			found = append(found, describeFormerName(x, objects[list][index], index))
		}
	}

	if x := cmd.Settings; x.GetOperatorAddress() != "" {
		x.OperatorAddress = new(u.UpdateAddress(x.GetOperatorAddress(), v.Settings().OperatorAddress))
		note(fsm.ObjectSettings, 0)
	}
	for i, x := range cmd.Groups {
		updateMembers(v, u, x)
		note(fsm.ObjectGroup, i)
	}
	for i, x := range cmd.Pools {
		x.Pool = u.UpdatePool(v.CustomerOf(x.Pool.Contract), x.Pool)
		note(fsm.ObjectPool, i)
	}
	for i, x := range cmd.Instances {
		stored := cmp.Or(v.InstanceNamed(x.Contract, x.Name), new(accounts.Instance))
		x.Note = u.UpdateNote(v.CustomerOf(x.Contract), x.Note, stored.Note)
		note(fsm.ObjectInstance, i)
	}
	for i, x := range cmd.Tokens {
		if !x.Recreate && !u.UpdateToken(x.Token) {
			cmd.Tokens[i] = leftOutToken()
		}
		note(fsm.ObjectToken, i)
	}
	return found
}

// leftOutName is the name of a leftOutToken.
const leftOutName = "left-out-after-erasure"

// leftOutToken holds the position of an erased person's token in a command. It has expired, and so is never created.
func leftOutToken() *fsmpb.TokenConfiguration {
	return &fsmpb.TokenConfiguration{
		Token: &fsmpb.CreateToken{Name: leftOutName, Role: string(roles.Auditor), ExpiryMs: 1},
	}
}

// IsLeftOut reports whether an object of a command's result only holds the place of an erased person's token.
func IsLeftOut(cmd *fsmpb.Configure, x *fsmpb.ConfiguredObject) bool {
	return x.List == fsm.ObjectToken && cmd.Tokens[x.Position-1].Token.Name == leftOutName
}

// updateMembers handles both forms of a group: all its members, and the members to add and to remove.
func updateMembers(v *fsm.View, u *fsm.NameUpdater, x *fsmpb.ChangeGroup) {
	var stored []string
	if !x.Replace {
		stored = v.FindGroup("", x.Group).Who().Users
	}
	wanted := groups.NormaliseList(slices.Concat(stored, x.Add.GetUsers()))
	wanted = without(wanted, groups.NormaliseList(x.Remove.GetUsers()))

	next := u.UpdateMembers("", x.Group, wanted)
	if slices.Equal(next, wanted) {
		return
	}
	x.Add.Users = without(next, stored)
	if x.Remove != nil {
		x.Remove.Users = without(stored, next)
	}
}

// without returns the entries of a list that a sorted one lacks.
func without(list, sorted []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(entry string) bool {
		_, found := slices.BinarySearch(sorted, entry)
		return found
	})
}

func describeFormerName(x fsm.FormerName, object apiv1.ObjectName, index int) apiv1.FormerName {
	out := apiv1.FormerName{Object: object, Position: uint32(index + 1), Name: x.Name} //nolint:gosec // G115: bounded
	where := humanize.JoinNonEmpty(" ", object.Kind, object.Name)
	isErased := base.IsErased(x.NewName)
	switch {
	case x.NewName == "":
		out.Warning = fmt.Sprintf("The note of %s names an erased person or their host, so licet reads it as %q. "+
			"Reword it. If the word means something else, also set the note by hand.", where, x.Entries)
		return out
	case !isErased && slices.Contains(strings.Split(x.Entries, ", "), x.Name):
		out.NewName = x.NewName
		out.Warning = fmt.Sprintf("In %s, %s was renamed to %s, and a list needs both names, so licet reads the name "+
			"there as %#q. Write that only in the lists in which `licet export` has both.",
			where, x.Name, x.NewName, x.Entries)
	case !isErased:
		out.NewName = x.NewName
		out.Warning = fmt.Sprintf("In %s, %s was renamed to %s, so licet reads the name as %#q. Write that instead.",
			where, x.Name, x.NewName, cmp.Or(x.Entries, x.NewName))
	case object.Kind == fsm.ObjectToken:
		out.Warning = fmt.Sprintf("licet doesn't create %s, because %s was erased. Remove the token.", where, x.Name)
	case object.Kind == fsm.ObjectPool:
		out.Warning = fmt.Sprintf("In %s, %s was erased, so licet reads the name as %s, which matches nobody. "+
			"Remove the name, or write that instead if it is a list's only entry.", where, x.Name, x.NewName)
	default:
		out.Warning = fmt.Sprintf("In %s, %s was erased, so licet leaves the name out. Remove it.", where, x.Name)
	}

	if x.Row == 0 {
		out.Warning += " If the newcomer is to replace their predecessor here, make that change by hand."
	} else {
		out.Warning += fmt.Sprintf(" If a newcomer is meant, add them by hand, or correct all other lines "+
			"and then put `reused_names: {%q: %d}` into a new file for `licet apply`.", x.Name, x.Row)
	}
	return out
}
