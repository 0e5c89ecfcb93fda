routes:
  - route: GET /v1/cluster/members
    operationId: listMembers
    kinds: [cluster, MayRead]
    summary: Lists the members of the cluster.
    description: The node that you ask asks all members.
    responses:
      200: {description: The members., schema: MemberList}
    problems: [unsupported]
    client: Members()

  - route: GET /v1/cluster/endpoints
    operationId: listEndpoints
    kinds: [cluster, MayMakeTokens]
    summary: Lists the addresses that belong in a connection file.
    description: It is for a customer's administrator, who may not see the members. A member that doesn't answer may be missing.
    responses:
      200: {description: Where the members serve this interface., schema: EndpointList}
    problems: [unsupported]
    client: |
      // MemberEndpoints lists where the members serve the API. Unlike Members, it also serves a customer's administrator.
      MemberEndpoints()

  - route: DELETE /v1/cluster/members/{id}
    operationId: removeMember
    kinds: [cluster, MayAdminister]
    summary: Removes a member from the cluster.
    description: >-
      Use it for a node that is gone for good; a node that still runs leaves with `POST /v1/cluster/leave`. It can come back only with `POST
      /v1/cluster/members/{id}/replace` or a join token from an operator.
    parameters: [MemberID]
    responses:
      204: {description: Done.}
    problems: [member_not_found, member_refused, unsupported, outcome_unknown]
    client: |
      // RemoveMember removes a member from the cluster. The node can come back only through ReplaceMember
      // or a join token. If an attempt breaks off and the retry finds no such member, the call succeeds.
      RemoveMember(id string)

  - route: POST /v1/cluster/members/{id}/replace
    operationId: replaceMember
    kinds: [cluster, MayAdminister]
    summary: Brings a node that lost its data back under its name.
    description: >-
      For 30 s, the leader accepts a node without data that has the certificate of this name. The node replaces the present or former member. Send
      the request again until `GET /v1/cluster/members` shows the member with data.
    parameters: [MemberID]
    responses:
      204: {description: Done.}
    problems: [member_not_found, member_refused, unsupported, outcome_unknown]
    client: |
      // ReplaceMember lets an empty node take the place of a current or former member. The node must
      // present a certificate for this id within half a minute. Members shows when it has joined. Until
      // then, you can repeat the call.
      ReplaceMember(id string)

  - route: POST /v1/cluster/transfer
    operationId: transferLeadership
    kinds: [cluster, MayAdminister]
    summary: Moves leadership to another voter.
    description: >-
      Without a body or `to`, the leader chooses a voter that it can reach: from the most preferred site, then the most up to date.
    body: {schema: Transfer, optional: true}
    responses:
      204: {description: Done.}
    problems: [member_not_found, member_refused, unsupported, outcome_unknown]

  - route: POST /v1/cluster/clock
    operationId: setClock
    kinds: [write, MayAdminister]
    summary: Sets the cluster's time to the clocks of its nodes.
    description: >-
      The time goes back if it is at least a minute ahead of the leader's clock (rule D5). Contracts and pools that only the wrong time ended
      serve again, and the pages of usage tell of it. With `forward`, the cluster follows a jump of the clocks that it holds back (rule D3).
    body: {schema: ClockChange, optional: true}
    responses:
      200: {description: The time before and after., schema: ClockSet}
    client: |
      // SetClusterTime sets the time back to the clocks of the nodes or, with Forward, has the cluster
      // follow a jump of those clocks that it holds back (rule D5). It takes an operator.
      SetClusterTime(change apiv1.ClockChange)

  - route: GET /v1/cluster/gossip-key
    operationId: listGossipKeys
    kinds: [local, MayRead]
    summary: Lists the gossip keys of each member.
    description: The node that you ask asks the others. Each key appears as the first digits of its hash; the keys themselves never leave the nodes.
    parameters: [Timeout]
    responses:
      200: {description: The members and their keys., schema: GossipKeyList}
    problems: [not_ready, timeout]
    client: |
      // GossipKeys lists the gossip keys of each member. It identifies a key by a prefix of its hash.
      GossipKeys()

  - route: POST /v1/cluster/gossip-key/rotate
    operationId: rotateGossipKey
    kinds: [cluster, MayAdminister]
    summary: Replaces the gossip key of all members.
    description: >-
      All nodes accept the new key before any uses it, and all use it before any forgets the old one. Members that do not answer get it when they
      are back. If a member answers but can't take a step, you get `rotation_incomplete`. Gossip goes on; send the same request again to continue.
    responses:
      200: {description: The new key., schema: GossipKeyRotation}
    problems: [gossip_plain, rotation_incomplete, unsupported, outcome_unknown]

  - route: GET /v1/cluster/signing-key
    operationId: listSigningKeys
    kinds: [local, MayRead]
    summary: Shows the cluster's signing keys, and which members can sign with the current one.
    description: The node that you ask asks the others. Private keys leave the nodes only in a backup that you request with them.
    parameters: [Timeout]
    responses:
      200: {description: The keys and the members., schema: SigningKeyList}
    problems: [not_ready, timeout]
    client: SigningKeys()

  - route: POST /v1/cluster/signing-key/rotate
    operationId: rotateSigningKey
    kinds: [cluster, MayAdminister]
    summary: Gives the cluster a new signing key.
    description: >-
      All members that answer store the private half before the cluster signs with it; the others get it when they are back. Existing signatures
      stay valid. If a member answers but can't store the key, you get `rotation_incomplete`. The cluster then keeps the former key; send the same
      request to try again.
    responses:
      200: {description: The new key., schema: SigningKeyRotation}
    problems: [rotation_incomplete, signing_key_limit_reached, unsupported, clock_skew, outcome_unknown]

  - route: DELETE /v1/cluster/signing-key/{key}
    operationId: retireSigningKey
    kinds: [write, MayAdminister]
    summary: Retires a former signing key of the cluster.
    description: >-
      From then on, the cluster refuses license keys, borrow tokens, join tokens and backups that this key signed, and no longer lists it among the
      public keys. You can't retire the current key.
    parameters: [SigningKeyID]
    responses:
      200: {description: The key that was retired., schema: SigningKey}
    problems: [signing_key_not_found, signing_key_in_use]
    client: |
      // RetireSigningKey invalidates a former signing key of the cluster and everything that it signed.
      RetireSigningKey(id string)

  - route: POST /v1/cluster/join-tokens
    operationId: createJoinToken
    kinds: [local, MayAdminister]
    summary: Makes a token that lets one node join.
    description: >-
      If `cluster.require_join_token` is set, nodes need one besides their certificate. It is valid for the node that it names until it expires, and
      is stored nowhere.
    parameters: [Timeout]
    body: {schema: JoinTokenRequest}
    responses:
      200: {description: The token. It is a secret., schema: JoinToken}
    problems: [member_refused, not_ready, shutting_down]

  - route: POST /v1/cluster/leave
    operationId: leaveCluster
    kinds: [cluster, MayAdminister]
    summary: Takes this node out of the cluster.
    description: If the node leads, it hands leadership over first. It is removed from the voters, and then stops serving.
    responses:
      204: {description: Done.}
    problems: [member_refused, unsupported, outcome_unknown]

  - route: GET /v1/backup
    operationId: getBackup
    kinds: [read, MayRead]
    summary: Returns a backup of the cluster's state.
    description: >-
      The backup shows one moment, however long it takes, and is signed with the cluster's signing key. It contains the private key only if an
      operator asks for it; the audit trail records that, so the request can fail like a write. The answer is complete only if its end arrived. A
      restore notices if a backup was cut off or altered. An auditor's backup lacks the addresses of webhooks.
    parameters: [WithSigningKey]
    responses:
      200: {description: The backup., mediaType: application/vnd.licet.backup, schema: {type: string, format: binary}}
    problems: [unsupported, clock_skew, superseded, outcome_unknown]

  - route: POST /v1/restore
    operationId: restoreBackup
    kinds: [cluster, MayAdminister, streams]
    summary: Replaces the cluster's data with a backup.
    description: >-
      Only the leader accepts this. Contracts, instances, accounts, pools, leases, tickets and settings come from the backup. The cluster keeps its
      id, keys, clock, numbering and audit trail, and forgets all request ids except this one. It answers when a majority has the data.
    parameters:
      - name: into
        in: query
        required: true
        description: The id of the cluster whose data you want to replace; any other cluster refuses.
        schema: Name
      - name: from
        in: query
        description: The id of the cluster that wrote the backup; required if it is another one.
        schema: Name
      - IdempotencyKey
    body: {mediaType: application/vnd.licet.backup, schema: {type: string, format: binary}}
    responses:
      200: {description: What was restored., schema: Restored}
    problems: [leader_only, wrong_cluster, backup_invalid, idempotency_mismatch, unsupported, clock_skew, storage_failed, outcome_unknown]

parameters:
  MemberID:
    name: id
    in: path
    required: true
    description: The node's id.
    schema: NodeID
    example: lyon
  WithSigningKey:
    name: signing_key
    in: query
    description: Includes the private half of the current signing key, so that another cluster can sign with it.
    schema: {type: string, enum: ["false", "true"], default: "false"}
  SigningKeyID:
    name: key
    in: path
    required: true
    description: The id of the key.
    schema: KeyID
    example: 6a3803d5f059902a

schemas:
  EndpointList:
    required: [endpoints]
    properties:
      endpoints: {type: array, items: {type: string}}
    example: {endpoints: ["https://lyon.acme.example:7001"]}

  Member:
    description: A member, as the node that you ask sees it.
    required: [id, address, voter, leader, healthy]
    properties:
      id: NodeID
      site: {type: string}
      address: {type: string, description: Where other nodes reach it.}
      http: {type: string, description: Where it serves this interface.}
      version: {type: string}
      voter: {type: boolean, description: False until it has caught up.}
      replica: {type: boolean, description: It never gets a vote.}
      leader: {type: boolean}
      healthy: {type: boolean, description: It answers and keeps up.}
      last_contact_ms: {type: integer, format: int64, minimum: 0, description: How long ago it heard from the leader., pointer: true}
      index: {type: integer, format: uint64, minimum: 0, description: The last entry in its log., pointer: true}
      clock_offset_ms: {type: integer, format: int64, description: "How far its clock is ahead of the asked node's; absent if it does not answer.", pointer: true}
      certificate_ends: {type: string, format: date-time, description: When the first of its certificates ends., pointer: true}
      safeguards: Safeguards
      rollback: Rollback
      miscounted: {type: string, description: "The counts that it has found wrong, separated by commas. Absent once the cluster has counted anew."}

  Safeguards:
    description: What a member keeps for a disaster.
    required: [backup_every_seconds]
    properties:
      backup: {type: string, format: date-time, description: When it wrote its newest backup., pointer: true}
      backup_every_seconds: {type: integer, format: uint64, minimum: 0, description: 0 if it writes no backups.}
      backup_fault: {type: string, description: Why its last attempt failed.}
      recovery_file: {type: string, format: date-time, description: When a recovery file was last written there., pointer: true}
      recovery_file_outdated: {type: boolean, description: Keys have changed since.}
      has_authority: {type: boolean, description: It holds the key of the cluster's authority.}
      copies: {type: boolean, description: It is set up to copy its backups off the machine.}
      copy: {type: string, format: date-time, description: When it last did so., pointer: true}
      copy_fault: {type: string, description: Why its last copy failed.}

  Rollback:
    description: Whether the cluster can go back to the version before its last upgrade.
    required: [version]
    properties:
      version: {type: string}
      closed_by: {type: string, description: What closed the way back; absent while it is open.}
      closed: {type: string, format: date-time, pointer: true}

  MemberList:
    required: [members]
    properties:
      leader: {type: string, description: The leader's id.}
      members: {type: array, items: Member, description: Sorted by id.}
    example:
      leader: lyon
      members:
        - {id: bordeaux, site: bordeaux, address: "127.0.0.1:7101", http: "http://127.0.0.1:7001", voter: true, leader: false, healthy: true, last_contact_ms: 12, index: 1742, clock_offset_ms: -3}
        - {id: lyon, site: lyon, address: "127.0.0.1:7102", http: "http://127.0.0.1:7002", voter: true, leader: true, healthy: true, last_contact_ms: 0, index: 1742}

  Transfer:
    properties:
      to: NodeID
    example: {to: lyon}

  ClockChange:
    properties:
      forward: {type: boolean, description: "Follow clocks that have jumped ahead, although that ends contracts."}
    example: {forward: false}

  ClockSet:
    required: [from, to]
    properties:
      from: {type: string, format: date-time}
      to: {type: string, format: date-time, description: The same as `from` if there was nothing to do.}
      contracts: {type: array, items: Name, description: "The first 100 contracts that serve again; with `forward`, those whose revision ends."}
      borrows: {type: integer, format: uint64, minimum: 0, description: How many borrows keep a date that has not come yet.}
    example: {from: "2027-09-01T08:00:00Z", to: "2026-09-01T08:00:00Z", contracts: [acme-2026]}

  ClockSetback:
    description: The cluster's time was set back (rule D5).
    required: [row, from, to]
    properties:
      row: {type: integer, format: uint64, minimum: 1, description: The row of the audit trail that tells of it.}
      from: {type: string, format: date-time}
      to: {type: string, format: date-time}

  JoinTokenRequest:
    required: [node]
    properties:
      node: NodeID
      ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 86400, default: 3600, description: How long the token is valid., pointer: true}
    example: {node: quimper, ttl_seconds: 3600}

  JoinToken:
    required: [node, token, expires]
    properties:
      node: NodeID
      token: {type: string}
      expires: {type: string, format: date-time}
    example: {node: quimper, token: "licet-join-v1.2Zk…", expires: "2026-09-01T09:00:00Z"}

  GossipKeyID:
    description: The first digits of a gossip key's hash.
    type: string
    pattern: "^[0-9a-f]{12}$"

  MemberGossipKey:
    required: [id, answers]
    properties:
      id: NodeID
      answers: {type: boolean, description: "If false, the keys are not known."}
      key: {type: string, description: The key that it encrypts with; absent if gossip is not encrypted.}
      other: {type: string, description: Another key that it accepts during a rotation.}
      generation: {type: integer, format: uint64, minimum: 0, description: Rises with each step of each rotation; 0 is the key in the configuration.}

  GossipKeyList:
    required: [members]
    properties:
      members: {type: array, items: MemberGossipKey, description: Sorted by id.}
    example:
      members:
        - {id: bordeaux, answers: true, key: 5f70bf18a086, generation: 3}
        - {id: lyon, answers: true, key: 5f70bf18a086, generation: 3}
        - {id: paris, answers: false}

  MissedMember:
    required: [id, reason]
    properties:
      id: NodeID
      reason: {type: string}

  GossipKeyRotation:
    required: [key, generation, reached]
    properties:
      key: GossipKeyID
      generation: {type: integer, format: uint64, minimum: 0}
      reached: {type: array, items: NodeID, description: The members that have the key.}
      missed: {type: array, items: MissedMember, description: The members that did not answer. They get the key when they do.}
    example:
      key: 5f70bf18a086
      generation: 3
      reached: [bordeaux, lyon]
      missed: [{id: paris, reason: "connection refused"}]

  SigningKey:
    required: [id, state]
    properties:
      id: KeyID
      state: SigningKeyState
      stops: {type: array, items: {type: string}, pointer: true, description: "In the answer to a retirement: the contracts whose seats the vendors' programs refuse until they are signed anew."}

  SigningKeyState:
    description: Signatures of a former key are valid; those of a retired one are not.
    type: string
    enum: [current, former, retired]

  SigningKeyHolder:
    required: [id, answers, current]
    properties:
      id: NodeID
      answers: {type: boolean}
      current: {type: boolean, description: It has the private half of the current key.}

  SigningKeyList:
    required: [keys, members]
    properties:
      keys: {type: array, items: SigningKey, description: The newest first.}
      members: {type: array, items: SigningKeyHolder, description: Sorted by id.}
    example:
      keys: [{id: 6a3803d5f059902a, state: current}]
      members: [{id: bordeaux, answers: true, current: true}]

  SigningKeyRotation:
    required: [key, reached]
    properties:
      key: KeyID
      reached: {type: array, items: NodeID, description: The members that have the key.}
      missed: {type: array, items: MissedMember, description: The members that did not answer. They get the key when they do.}
    example: {key: 6a3803d5f059902a, reached: [bordeaux, lyon], missed: [{id: paris, reason: "connection refused"}]}

  Restored:
    required: [cluster, node, created, index, digest, now_index, now_digest]
    properties:
      cluster: {type: string, description: The cluster that wrote the backup.}
      node: {type: string, description: The node that wrote it.}
      created: {type: string, format: date-time}
      index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the backup.}
      digest: {type: string, description: The digest of the backup.}
      now_index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the restored state.}
      now_digest: {type: string, description: The digest of the restored state.}
    example: {cluster: 01K4JQ2V9M4QH8M3T2W6R5E7YA, node: lyon, created: "2026-09-01T08:01:00Z", index: 1742, digest: "5f0c", now_index: 9134, now_digest: "a3d1"}
