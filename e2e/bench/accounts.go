package main

import (
	"context"
	"fmt"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

const (
	// area is the only part of the application for which the contract has named users (accounts).
	area = "everybody"
	// syncChanges is the number of new accounts in each sync.
	syncChanges = 500
)

// syncOperation returns the operation that measures directory syncs. Each call sends a full list of accounts, some of
// which are new.
func (l *licet) syncOperation(endpoint string) (operation, error) {
	ctx := context.Background()
	c, err := client.New(client.Options{Endpoints: []string{endpoint}, Token: l.options.Token, Timeout: time.Minute})
	if err != nil {
		return nil, err
	}
	instance, err := c.CreateInstance(ctx, "bench", "directory", apiv1.Quantities{area: 10_000_000})
	if err != nil {
		return nil, err
	}
	l.instance = instance.Value.Serial
	return func(ctx context.Context, _, n int) error {
		// Each call shifts the range of user numbers by syncChanges.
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
