package seats

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/offline/poolfile"
	"github.com/licet/licet/internal/display/noun"
)

const editHeader = `# Save this file and close the editor to update the pool. Deleting a line removes the rule or restores the default.
# "licet pool example" explains every field.
`

func editVerb() *cli.Command {
	return command.Verb{
		Name: "edit", Usage: "open a pool's file in your editor, and apply your changes", Args: []string{"POOL"},
		Flags: []cli.Flag{command.DryRunFlag()}, Run: poolEdit, BriefInPipes: true,
		About: "The editor is $VISUAL, $EDITOR or vi (on Windows, Notepad). If the changes can't be applied,\n" +
			"licet keeps the file and tells you where.",
	}.Command()
}

// poolEdit writes a pool to a temporary file (the draft), opens the editor, and applies the result. It keeps the draft
// if it has changes that were not applied.
func poolEdit(s *command.Session) error {
	pool, err := poolName(s)
	if err != nil {
		return err
	}
	c, err := s.Client()
	if err != nil {
		return err
	}
	defer c.Close()
	current, err := c.Pool(s.Ctx(), pool)
	if err != nil {
		return err
	}
	original := append([]byte(editHeader), poolfile.Print(current.Value.Definition)...)
	file, err := writeDraft(pool, original)
	if err != nil {
		return err
	}
	err = runEditor(s, file)
	if err == nil {
		err = applyDraft(s, c, file, &current.Value)
	}
	removeOrKeepDraft(s, pool, file, original, err)
	return err
}

// removeOrKeepDraft removes the draft, unless it has changes that were not applied. It then tells the user where they
// are. editErr is the error from editing or applying the draft.
func removeOrKeepDraft(s *command.Session, pool, file string, original []byte, editErr error) {
	edited, _ := os.ReadFile(file) // a file that is gone has nothing to keep
	applied := editErr == nil && !s.Bool("dry-run")
	hasChanges := len(edited) > 0 && !bytes.Equal(edited, original)
	switch {
	case applied || !hasChanges:
		_ = os.Remove(file) // it is a temporary file
	case client.CodeOf(editErr) == apiv1.CodePoolChanged:
		// Applying the file would undo the change that somebody else has made meanwhile.
		s.Note("your changes are in %s. Run `licet pool edit %s` again, and copy them from there", file, pool)
	default:
		s.Note("your changes are in %s. To apply them later, run `licet pool apply -f %[1]s`", file)
	}
}

func writeDraft(pool string, text []byte) (string, error) {
	f, err := os.CreateTemp("", "licet-"+pool+"-*.yaml")
	if err != nil {
		return "", err
	}
	_, err = f.Write(text)
	return f.Name(), errors.Join(err, f.Close())
}

func runEditor(s *command.Session, file string) error {
	editor := cmp.Or(s.Getenv("VISUAL"), s.Getenv("EDITOR"), command.DefaultEditor)
	// The variable may have arguments, as in "code --wait". Ctrl-C belongs to the editor.
	c := s.Shell(context.WithoutCancel(s.Ctx()), editor, file)
	c.Stdin = s.In
	c.Stdout = s.Out
	c.Stderr = s.Err
	if err := c.Run(); err != nil {
		return command.Usagef("Set EDITOR to your editor, such as nano.",
			"%s: the editor %.80q failed (%v), so nothing was changed", s.Name(), editor, err)
	}
	return nil
}

// applyDraft applies the edited file, unless somebody else has changed the pool meanwhile. opened is the pool as it
// was when the editor started.
func applyDraft(s *command.Session, c *client.Client, file string, opened *apiv1.Pool) error {
	steps, err := readSteps(s, c, []string{file})
	if err != nil {
		return err
	}
	if name := opened.Definition.Name; steps[0].desired.Name != name {
		return s.Usagef("pool %s can't be renamed, so nothing was changed", name)
	}
	step := steps[0]
	step.current = opened
	if noun.FollowsContracts(opened.Definition) {
		// The pool takes its size from its contracts. `licet pool apply` would ignore the size in a file, which may be
		// outdated. This draft is current, so a changed size or a deleted `follow` line is deliberate. A missing
		// line must become an explicit false, or the cluster would keep the old setting.
		step.desired.Follow = new(noun.FollowsContracts(step.desired))
	} else {
		step.leaveSizeToContracts(s)
	}
	return applySteps(s, c, steps)
}
