package main

import (
	"context"
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

const (
	// area is the only one of the contract.
	area = "everybody"
	// syncChanges are the accounts of a list that the one before did not have.
	syncChanges = 500
)

// sync has a directory list its accounts again and again, each time with some new ones.
func (l *licet) sync(at string) (operation, error) {
	ctx := context.Background()
	c, err := client.New(client.Options{Endpoints: []string{at}, Token: l.reach.Token, Timeout: time.Minute})
	if err != nil {
		return nil, err
	}
	made, err := c.CreateInstance(ctx, "bench", "directory", apiv1.Quantities{area: 10_000_000})
	if err != nil {
		return nil, err
	}
	l.instance = made.Value.Serial
	return func(ctx context.Context, _, n int) error {
		list := make([]apiv1.StagedAccount, syncAccounts)
		for i := range list {
			list[i] = apiv1.StagedAccount{Name: fmt.Sprintf("user-%07d", n*syncChanges+i), Area: area}
		}
		staged, err := c.Stage(ctx, l.instance, list)
		if err == nil {
			_, err = c.SyncStaged(ctx, l.instance, staged)
		}
		return err
	}, nil
}
