package server

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"

	"github.com/hashicorp/go-hclog"

	"github.com/licet/licet/api"
	"github.com/licet/licet/cluster"
	"github.com/licet/licet/config"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/text"
)

// nodeOptions converts the configuration to the cluster's options, and reads the keys and tokens that it refers to.
func nodeOptions(c config.Config, log hclog.Logger) (cluster.Options, error) {
	options := cluster.Options{
		ID:                c.Node.ID,
		Site:              c.Node.Site,
		DataDir:           c.Node.DataDir,
		Advertise:         c.Node.Advertise.String(),
		HTTPAdvertise:     c.HTTP.Advertise,
		ExpectedNodes:     c.Cluster.Expect,
		Peers:             AddressStrings(c.Cluster.Peers),
		CreateAfter:       cluster.DefaultCreateAfter,
		HeartbeatTimeout:  c.Raft.HeartbeatTimeout,
		ElectionTimeout:   c.Raft.ElectionTimeout,
		SnapshotThreshold: c.Raft.SnapshotThreshold,
		SnapshotInterval:  c.Raft.SnapshotInterval,
		TrailingLogs:      c.Raft.TrailingLogs,
		TrailFileBytes:    int64(c.Audit.FileBytes),
		TrailTotalBytes:   int64(c.Audit.TotalBytes),
		QueueLimit:        c.Limits.Queue,
		BatchCommands:     c.Limits.BatchCommands,
		BatchBytes:        int(c.Limits.BatchBytes),
		RequestTimeout:    c.Limits.RequestTimeout,
		MaxClockSkew:      c.Limits.MaxClockSkew,
		Nonvoter:          !c.Node.Voter,
		Policy:            policyOf(c),
		Gossip: &cluster.Gossip{
			Listen:    c.Gossip.Listen.String(),
			Advertise: c.Gossip.Advertise.String(),
			Seeds:     AddressStrings(c.Cluster.GossipSeeds),
		},
		Log: log,
	}
	for _, file := range c.Cluster.VendorKeys {
		key, err := readPublicKey(file)
		if err != nil {
			return options, fmt.Errorf("cluster.vendor_keys: %w", err)
		}
		options.VendorKeys = append(options.VendorKeys, key)
	}
	var err error
	if c.Cluster.JoinTokenFile != "" {
		if options.JoinToken, err = readJoinTokenFile(c.Cluster.JoinTokenFile); err != nil {
			return options, err
		}
	}
	if c.Gossip.KeyFile != "" {
		if options.Gossip.Key, err = readGossipKeyFile(c.Gossip.KeyFile); err != nil {
			return options, err
		}
	}
	return options, nil
}

// minNonEmptyBytes makes ReadSecret accept any secret that is not empty.
const minNonEmptyBytes = 1

func readJoinTokenFile(file string) (string, error) {
	saved, err := ReadSecret("cluster.join_token_file", file, minNonEmptyBytes)
	if err != nil {
		return "", err
	}
	// Extract the token from the text, in which it may be wrapped or quoted, as in an e-mail.
	token, err := signed.Received(saved, signed.JoinTokenKind)
	if err != nil {
		return "", fmt.Errorf("cluster.join_token_file: %w", err)
	}
	return token, nil
}

// readGossipKeyFile reads an AES key in base64.
func readGossipKeyFile(file string) ([]byte, error) {
	encoded, err := ReadSecret("gossip.key_file", file, minNonEmptyBytes)
	if err != nil {
		return nil, err
	}
	key, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return nil, errors.New("gossip.key_file: the file is not valid base64")
	}
	if n := len(key); n != 16 && n != 24 && n != 32 {
		return nil, fmt.Errorf("gossip.key_file: the key has %d bytes, but must have 16, 24 or 32", n)
	}
	return key, nil
}

// AddressStrings converts configured addresses to strings.
func AddressStrings(list []config.HostPort) []string {
	texts := make([]string, len(list))
	for i, a := range list {
		texts[i] = a.String()
	}
	return texts
}

func readPublicKey(file string) (ed25519.PublicKey, error) {
	saved, err := text.ReadPEM(file)
	if err != nil {
		return nil, err
	}
	key, err := signed.ParsePublicKey(saved)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return key, nil
}

// readTokens reads the tokens that the API accepts.
func readTokens(a config.Auth) ([]api.Token, error) {
	token, err := ReadSecret("auth.operator_token_file", a.OperatorTokenFile, MinTokenBytes)
	if err != nil {
		return nil, err
	}
	tokens := []api.Token{api.NewRootToken(operatorActor, token)}
	if a.MetricsTokenFile == "" {
		return tokens, nil
	}
	metricsToken, err := ReadSecret("auth.metrics_token_file", a.MetricsTokenFile, MinTokenBytes)
	if err != nil {
		return nil, err
	}
	if metricsToken == token {
		return nil, errors.New("auth.metrics_token_file: the file contains the operator token, which gives full " +
			"access; generate a separate token")
	}
	return append(tokens, api.NewMetricsToken(metricsActor, metricsToken)), nil
}

// ReadSecret reads a file with a one-line secret. Errors name the setting, and never contain the secret.
func ReadSecret(setting, file string, minBytes int) (string, error) {
	saved, err := text.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", setting, err)
	}
	secret := text.Word(saved)
	if len(secret) < minBytes {
		return "", fmt.Errorf("%s: the secret in the file has %d bytes, but needs at least %d",
			setting, len(secret), minBytes)
	}
	return secret, nil
}
