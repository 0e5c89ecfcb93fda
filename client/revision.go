package client

import (
	"context"
	"strconv"
)

type revisionKey struct{}

// AbsentRevision is the revision of a group, site quota (Share) or webhook that does not exist.
// Pass it to WithRevision to create one without replacing an existing one of the same name.
const AbsentRevision = 1

// WithRevision returns a context for a conditional write: the write fails unless the object that it
// replaces still has the revision that you read (rule E4). The error code is
// apiv1.CodeChangedMeanwhile, or apiv1.CodePoolChanged for a pool. 0 accepts any revision.
//
// Pools, instances, named users, groups, site quotas, webhooks, vendors, tokens and contact
// addresses have a Revision field. For settings, use Meta.Revision. For a sync, use the
// Meta.Revision of ExportAccounts. Writes that replace nothing are rejected with this context.
func WithRevision(ctx context.Context, revision uint64) context.Context {
	return context.WithValue(ctx, revisionKey{}, revision)
}

// entityTag returns the value of If-Match for a revision, or "" for any.
func entityTag(revision uint64) string {
	if revision == 0 {
		return ""
	}
	return strconv.Quote(strconv.FormatUint(revision, 10))
}
