// Package gossip lets nodes find each other's addresses, with hashicorp/memberlist.
//
// Gossip is only a hint: Raft's configuration alone says who is a member. A node asks NodeAddresses where to look for a
// cluster, and calls JoinSeeds from time to time to reach its seeds. Members need no seeds: they tell each other their
// gossip addresses over the node port (AddMember).
//
// A Keyring holds the keys that encrypt gossip. The first key comes from the configuration, and
// later ones are kept in the data directory. A rotation has three steps (NextRotationStep): every node
// accepts the new key, then uses it, then drops the old one. The leader sends the steps over the
// node port; see package rotation.
package gossip
