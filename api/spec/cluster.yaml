routes:
  - route: GET /v1/cluster/members
    operationId: listMembers
    kinds: [cluster, MayRead]
    summary: Lists the members of the cluster.
    description: The node that receives the request queries all members.
    responses:
      200: {description: The members., schema: MemberList}
    problems: [unsupported]
    client: Members()

  - route: GET /v1/cluster/endpoints
    operationId: listEndpoints
    kinds: [cluster, MayManageTokens]
    summary: Lists the API addresses of the members, for use in a connection file.
    description: >-
      This route is for a customer's administrator, who may not list the members. A member that doesn't respond may be
      missing from the list. If the cluster has a public address (`http.public_url`), the list has only that address.
    responses:
      200: {description: The addresses at which the members serve the API., schema: EndpointList}
    problems: [unsupported]
    client: |
      // MemberEndpoints lists where the members serve the API. Unlike Members, it also serves a customer's administrator.
      MemberEndpoints()

  - route: DELETE /v1/cluster/members/{id}
    operationId: removeMember
    kinds: [cluster, MayAdminister]
    summary: Removes a member from the cluster.
    description: >-
      Use this for a node that is permanently gone. To remove a node that is still running, send it
      `POST /v1/cluster/leave` instead. A removed node can rejoin only through `POST /v1/cluster/members/{id}/replace`,
      or with a join token from an operator.
    parameters:
      - MemberID
      - name: force
        in: query
        description: Removes a running voter even if the remaining voters have a quorum only with unhealthy members.
        schema: {type: boolean, default: false}
    responses:
      204: {description: The member was removed.}
    problems: [member_not_found, member_refused, unsupported, outcome_unknown]
    client: |
      // RemoveMember removes a member from the cluster. The node can come back only through ReplaceMember
      // or a join token. If an attempt breaks off and the retry finds no such member, the call succeeds.
      RemoveMember(id string)

      // RemoveMemberByForce is like RemoveMember, but the remaining voters need not be healthy, as long
      // as they can commit.
      RemoveMemberByForce(id string)?force=true

  - route: POST /v1/cluster/members/{id}/replace
    operationId: replaceMember
    kinds: [cluster, MayAdminister]
    summary: Lets a node that has lost its data rejoin the cluster under its old id.
    description: >-
      For the next 30 seconds, the leader accepts an empty node that presents a certificate for this id. That node
      replaces the current or former member. Repeat the request until `GET /v1/cluster/members` shows that the member
      has data.
    parameters: [MemberID]
    responses:
      204: {description: The leader now accepts the replacement.}
    problems: [member_not_found, member_refused, unsupported, outcome_unknown]
    client: |
      // ReplaceMember lets an empty node take the place of a current or former member. The node must
      // present a certificate for this id within half a minute. Members shows when it has joined. Until
      // then, you can repeat the call.
      ReplaceMember(id string)

  - route: POST /v1/cluster/transfer
    operationId: transferLeadership
    kinds: [cluster, MayAdminister]
    summary: Transfers leadership to another voting member.
    description: >-
      If you omit the body or `to`, the leader chooses among the voters that it can reach. It picks the most preferred
      site, and then the most up-to-date voter there.
    body: {schema: Transfer, optional: true}
    responses:
      204: {description: Leadership was transferred.}
    problems: [member_not_found, member_refused, unsupported, outcome_unknown]

  - route: POST /v1/cluster/clock
    operationId: setClock
    kinds: [write, MayAdminister]
    summary: Sets the cluster's time to match the clocks of its nodes.
    description: >-
      If the cluster's time is at least a minute ahead of the leader's clock, it is set back (rule D5). Contracts and
      pools that expired only because of the wrong time work again, and the signed usage reports record the change. With
      `forward`, the cluster instead accepts a forward jump of the clocks that it has been holding back (rule D3).
    body: {schema: ClockChange, optional: true}
    responses:
      200: {description: "The cluster's time before and after the change.", schema: ClockSet}
    client: |
      // SetClusterTime sets the cluster's time back to match the clocks of its nodes (rule D5). With
      // Forward, it accepts a clock jump that the cluster has been holding back. It needs the operator role.
      SetClusterTime(change apiv1.ClockChange)

  - route: POST /v1/cluster/finalise
    operationId: finaliseUpgrade
    kinds: [write, MayAdminister]
    summary: Finalises an upgrade now, instead of a day after the last node's.
    description: >-
      The new release's features and rules take effect, and you can no longer roll back (rule D7). The request fails
      while a member runs an older release. It changes nothing if the upgrade is already finalised.
    responses:
      204: {description: The upgrade is finalised.}
    problems: [unsupported]
    client: |
      // FinaliseUpgrade lets the new release's features and rules take effect, which rules out a rollback.
      // It needs the operator role.
      FinaliseUpgrade()

  - route: GET /v1/cluster/gossip-key
    operationId: listGossipKeys
    kinds: [local, MayRead]
    summary: Lists the gossip encryption keys of each member.
    description: >-
      The node that receives the request queries the other members. Each key is identified by a prefix of its hash. The
      keys themselves never leave the nodes.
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
    summary: Rotates the gossip encryption key on all members.
    description: >-
      All nodes accept the new key before any node uses it, and all nodes use it before any node discards the old one.
      Members that are unreachable get the key when they return. If a reachable member can't complete a step, the
      request fails with `rotation_incomplete`. Gossip keeps working, and you can send the same request again to
      continue the rotation.
    responses:
      200: {description: The new key., schema: GossipKeyRotation}
    problems: [gossip_plain, rotation_incomplete, unsupported, outcome_unknown]

  - route: GET /v1/cluster/signing-key
    operationId: listSigningKeys
    kinds: [local, MayRead]
    summary: Lists the cluster's signing keys, and which members can sign with the current one.
    description: >-
      The node that receives the request queries the other members. A private key leaves the nodes only in a backup that
      you request with `signing_key`.
    parameters: [Timeout]
    responses:
      200: {description: The keys and the members., schema: SigningKeyList}
    problems: [not_ready, timeout]
    client: SigningKeys()

  - route: POST /v1/cluster/signing-key/rotate
    operationId: rotateSigningKey
    kinds: [cluster, MayAdminister]
    summary: Rotates the cluster's signing key.
    description: >-
      All reachable members store the new private key before the cluster signs with it. The other members get it when
      they return. Existing signatures stay valid. If a reachable member can't store the key, the request fails with
      `rotation_incomplete` and the cluster keeps using the old key. Send the same request to try again.
    responses:
      200: {description: The new key., schema: SigningKeyRotation}
    problems: [rotation_incomplete, signing_key_limit_reached, unsupported, clock_skew, outcome_unknown]

  - route: DELETE /v1/cluster/signing-key/{key}
    operationId: retireSigningKey
    kinds: [write, MayAdminister]
    summary: Retires a former signing key of the cluster.
    description: >-
      From then on, the cluster rejects the license keys, borrow tokens, join tokens and backups that this key signed,
      and no longer lists it as a public key. You can't retire the current key. While contracts are bound to the key,
      the request fails, because their vendors' programs would stop. A dry run lists those contracts instead.
    parameters:
      - SigningKeyID
      - name: force
        in: query
        description: Retires the key even though contracts are bound to it.
        schema: {type: boolean, default: false}
    responses:
      200: {description: The key that was retired., schema: SigningKey}
    problems: [signing_key_not_found, signing_key_in_use]
    client: |
      // RetireSigningKey invalidates a former signing key of the cluster and everything that it signed.
      // It fails while contracts are bound to the key.
      RetireSigningKey(id string)

      // RetireSigningKeyByForce is like RetireSigningKey, but doesn't wait until no contract is bound to the key.
      RetireSigningKeyByForce(id string)?force=true

  - route: POST /v1/cluster/join-tokens
    operationId: createJoinToken
    kinds: [local, MayAdminister]
    summary: Creates a token that lets one node join the cluster.
    description: >-
      If `cluster.require_join_token` is set, a node needs a join token in addition to its certificate. The token is
      valid only for the node that it names, until it expires. The cluster doesn't store it.
    parameters: [Timeout]
    body: {schema: JoinTokenRequest}
    responses:
      200: {description: The join token. Keep it secret., schema: JoinToken}
    problems: [member_refused, not_ready, shutting_down]

  - route: POST /v1/cluster/leave
    operationId: leaveCluster
    kinds: [cluster, MayAdminister]
    summary: Removes the node that receives the request from the cluster.
    description: >-
      If the node is the leader, it transfers leadership first. It is then removed from the voters, and stops serving
      requests.
    responses:
      204: {description: The node has left the cluster.}
    problems: [member_refused, unsupported, outcome_unknown]

  - route: GET /v1/backup
    operationId: getBackup
    kinds: [read, MayRead]
    summary: Downloads a backup of the cluster.
    description: >-
      The backup is a consistent snapshot, however long the download takes, and is signed with the cluster's signing
      key. It contains the private key only if an operator requests it. The audit trail records such a request, so it
      can fail like a write. Make sure that the download completes: a restore detects a backup that was truncated or
      altered. A backup downloaded by an auditor doesn't contain webhook URLs.
    parameters:
      - WithSigningKey
      - name: history
        in: query
        description: >-
          Includes the audit trail and the statistics, which a rebuilt cluster needs for its reports. They are left out
          until an upgrade from 0.9.0 is finalised.
        schema: {type: boolean, default: false}
    responses:
      200: {description: The backup., mediaType: application/vnd.licet.backup, schema: {type: string, format: binary}}
    problems: [unsupported, clock_skew, superseded, outcome_unknown]

  - route: POST /v1/restore
    operationId: restoreBackup
    kinds: [cluster, MayAdminister, streams]
    summary: Restores a backup, replacing the cluster's data.
    description: >-
      Only the leader accepts this request. Pools, groups, settings and the allocations of instances come from the
      backup. Blocks, removals and revocations last, and named users who were deleted since return blocked (rule B1).
      The cluster keeps its id, keys, clock, numbering and audit trail, and forgets all request ids except this one. If
      the backup is its own, it also keeps the leases and tickets that fit into the backup's pools (rule K14). The
      leader responds once a quorum (a majority of the voting nodes) has the data. The cluster also takes the history
      that it lacks from the backup, and a new cluster continues the backup's audit trail (rule B7).
    parameters:
      - name: into
        in: query
        required: true
        description: >-
          The id of the cluster whose data you want to replace. As a safeguard, any other cluster rejects the request.
        schema: Name
      - name: from
        in: query
        description: The id of the cluster that wrote the backup. Required if it differs from `into`.
        schema: Name
      - name: accept_overlap
        in: query
        description: >-
          Restores the backup even if that frees seats which an unreachable site may still be using. Otherwise the
          request fails with `seats_at_risk`.
        schema: {type: boolean, default: false}
      - name: users_as_in_backup
        in: query
        description: >-
          Makes the named users as in the backup, to undo a mass deletion. Removed instances return too, with new
          license keys. Erasures, revocations and blocks of people still last (rule B3).
        schema: {type: boolean, default: false}
      - name: history_only
        in: query
        description: Takes only the history that the cluster lacks from the backup, and changes nothing else.
        schema: {type: boolean, default: false}
      - DryRun
      - IdempotencyKey
    body: {mediaType: application/vnd.licet.backup, schema: {type: string, format: binary}}
    responses:
      200: {description: "The backup that was restored, and the resulting state.", schema: Restored}
    headers: [Licet-Dry-Run]
    problems: [leader_only, wrong_cluster, backup_invalid, seats_at_risk, idempotency_mismatch, unsupported, clock_skew, storage_failed, outcome_unknown]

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
    description: Includes the private key of the current signing key, so that another cluster can sign with it.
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
    description: A member of the cluster, as the responding node sees it.
    required: [id, address, voter, leader, healthy]
    properties:
      id: NodeID
      site: {type: string}
      address: {type: string, description: The address at which other nodes reach the member.}
      http: {type: string, description: The URL at which the member serves the API.}
      version: {type: string}
      voter: {type: boolean, description: "True if the member votes. A new member doesn't vote until it has caught up."}
      replica: {type: boolean, description: "True if the member is a replica, which never votes."}
      leader: {type: boolean}
      healthy: {type: boolean,
        description: True if the member responds to this node or to another one and keeps up with the leader.}
      cause:
        type: string
        description: >-
          Why the member is unhealthy, if that is known: `slow_disk`, `starved` (of processor time), `stalled` (it
          runs, but finishes no write), `dial_fails` (only old connections to it work) or `handshake_stalls` (TCP
          connects, but TLS times out).
      delay_ms: {type: integer, format: int64, minimum: 0,
        description: "For `slow_disk`, `starved` and `stalled`, the member's last long wait, in milliseconds."}
      last_contact_ms: {type: integer, format: int64, minimum: 0, pointer: true,
        description: "The time since the member last heard from the leader, in milliseconds."}
      index: {type: integer, format: uint64, minimum: 0, pointer: true,
        description: "The index of the last entry in the member's Raft log."}
      clock_offset_ms:
        type: integer
        format: int64
        description: >-
          How far the member's clock is ahead of the responding node's, in milliseconds. Omitted if the member is
          unreachable.
        pointer: true
      certificate_ends: {type: string, format: date-time, pointer: true,
        description: "When the first of the member's certificates expires."}
      safeguards: Safeguards
      history: MemberHistory
      rollback: Rollback
      gossip: MemberGossip
      links: MemberLinks
      backlog: MemberBacklog
      heartbeat_timeout_ms: {type: integer, format: int64, minimum: 0,
        description: "The member's `raft.heartbeat_timeout`, in milliseconds."}
      preferred_sites: {type: array, items: {type: string}, pointer: true,
        description: "The member's `cluster.preferred_sites`."}
      miscounted:
        type: string
        description: >-
          The internal counters that the member has found to be wrong, separated by commas. Omitted once the cluster has
          rebuilt them.

  MemberLinks:
    description: >-
      Which other members a member can connect to on the node port. The link to a member in neither list is unknown.
      Omitted if the member has not reported its links recently.
    properties:
      reaches: {type: array, items: {type: string}, description: The ids of the members that respond to it.}
      unreachable: {type: array, items: {type: string},
        description: The ids of the members that have not responded to it for at least four seconds.}
      unresolved: {type: array, items: {type: string},
        description: The ids of the members whose host names it can't resolve.}
      failed_connections:
        type: object
        additionalProperties: {type: string}
        description: >-
          The voters that respond to this voter on an old connection while new connections fail, by id. The value is
          the cause: `dial_fails`, `handshake_stalls` (TCP connects, but TLS times out), `own_certificate` (the other
          voter rejects this one's certificate) or `peer_certificate` (the reverse).
      round_trips_ms:
        type: object
        additionalProperties: {type: integer, format: int64, minimum: 1}
        description: The shortest of the last five round trips to each member, in milliseconds, by id.

  MemberBacklog:
    description: >-
      How far a member is behind the leader. Omitted unless the member reaches the leader, and has lacked a committed
      entry for several seconds.
    required: [entries, measured_ms, received_bytes, written_bytes]
    properties:
      entries: {type: integer, format: uint64, minimum: 0, description: The number of log entries that it lacks.}
      measured_ms: {type: integer, format: int64, minimum: 0,
        description: "The recent period in which the bytes were counted, in milliseconds."}
      received_bytes: {type: integer, format: int64, minimum: 0,
        description: "The bytes of log entries, snapshots and heartbeats that the member has received."}
      written_bytes: {type: integer, format: int64, minimum: 0,
        description: The bytes by which the leader's log has grown.}

  MemberGossip:
    description: Where a member gossips, and which other members it can't reach that way.
    required: [address]
    properties:
      address: {type: string, description: The address at which other nodes reach the member's gossip port.}
      no_tcp: {type: array, items: {type: string},
        description: "The ids of the members that it reaches on the node port, but not with gossip over TCP."}
      no_udp: {type: array, items: {type: string},
        description: "The ids of the members that it reaches on the node port, but not with gossip over UDP."}

  Safeguards:
    description: The state of a member's backups and other disaster recovery measures.
    required: [backup_every_seconds]
    properties:
      backup: {type: string, format: date-time, description: When the member wrote its latest backup., pointer: true}
      backup_every_seconds: {type: integer, format: uint64, minimum: 0,
        description: "The interval between scheduled backups, in seconds. 0 if the member writes none."}
      backup_fault: {type: string, description: "Why the last backup failed, if it did."}
      recovery_file: {type: string, format: date-time, pointer: true,
        description: When a recovery file was last written on the member.}
      recovery_file_outdated: {type: boolean,
        description: True if keys have changed since the recovery file was written.}
      has_authority: {type: boolean,
        description: "True if the member holds the private key of the cluster's certificate authority (CA)."}
      copies: {type: boolean, description: True if the member is configured to copy its backups off the machine.}
      copy: {type: string, format: date-time, description: When the member last copied a backup., pointer: true}
      copy_fault: {type: string, description: "Why the last copy failed, if it did."}

  MemberHistory:
    description: >-
      How a member's history differs from that of the other members. Omitted if it doesn't. For an unreachable member,
      it rests on what that member last reported.
    properties:
      only_here: HistoryAmount
      fetching: HistoryAmount

  HistoryAmount:
    description: >-
      Some history: in `only_here`, what no other member has yet, and in `fetching`, what the member still has to get
      from the others.
    required: [entries, hours]
    properties:
      entries: {type: integer, format: uint64, minimum: 0, description: The number of audit entries.}
      hours: {type: integer, format: uint64, minimum: 0, description: "The hours of statistics, rounded up."}

  Rollback:
    description: Whether the cluster can be rolled back to the version that it ran before its last upgrade.
    required: [version]
    properties:
      version: {type: string, description: The version before the upgrade.}
      closed_by: {type: string,
        description: The change that made a rollback impossible. Omitted while a rollback is still possible.}
      closed: {type: string, format: date-time, pointer: true, description: When a rollback became impossible.}

  MemberList:
    required: [members]
    properties:
      leader: {type: string, description: The leader's id.}
      members: {type: array, items: Member, description: "The members, sorted by id."}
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
      forward: {type: boolean,
        description: "Accepts clocks that have jumped ahead, even though contracts expire as a result."}
    example: {forward: false}

  ClockSet:
    required: [from, to]
    properties:
      from: {type: string, format: date-time, description: "The cluster's time before the change."}
      to: {type: string, format: date-time,
        description: "The cluster's time after the change. It equals `from` if no change was needed."}
      contracts:
        type: array
        items: Name
        description: >-
          The first 100 contracts that are valid again. With `forward`, the contracts whose current revision expires.
      borrows:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of borrowed seats whose start date is now in the future. They keep their dates and stay in use.
    example: {from: "2027-09-01T08:00:00Z", to: "2026-09-01T08:00:00Z", contracts: [acme-2026]}

  ClockSetback:
    description: An occasion on which the cluster's time was set back (rule D5).
    required: [row, from, to]
    properties:
      row: {type: integer, format: uint64, minimum: 1,
        description: The number of the audit entry that records the change.}
      from: {type: string, format: date-time}
      to: {type: string, format: date-time}

  JoinTokenRequest:
    required: [node]
    properties:
      node: NodeID
      ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 86400, default: 3600, pointer: true,
        description: "How long the token is valid, in seconds."}
    example: {node: quimper, ttl_seconds: 3600}

  JoinToken:
    required: [node, token, expires]
    properties:
      node: NodeID
      token: {type: string}
      expires: {type: string, format: date-time}
    example: {node: quimper, token: "licet-join-v1.2Zk…", expires: "2026-09-01T09:00:00Z"}

  GossipKeyID:
    description: The id of a gossip key, which is the first 12 hex digits of its hash.
    type: string
    pattern: "^[0-9a-f]{12}$"

  MemberGossipKey:
    required: [id, answers]
    properties:
      id: NodeID
      answers: {type: boolean, description: "True if the member responded. Otherwise, its keys are unknown."}
      key: {type: string, description: "The key that the member encrypts with. Omitted if gossip isn't encrypted."}
      other: {type: string, description: A second key that the member accepts during a rotation.}
      generation: {type: integer, format: uint64, minimum: 0,
        description: A counter that increases with each step of each rotation. 0 is the key from the configuration.}

  GossipKeyList:
    required: [members]
    properties:
      members: {type: array, items: MemberGossipKey, description: "The members, sorted by id."}
    example:
      members:
        - {id: bordeaux, answers: true, key: 5f70bf18a086, generation: 3}
        - {id: lyon, answers: true, key: 5f70bf18a086, generation: 3}
        - {id: paris, answers: false}

  MissedMember:
    description: A member that couldn't be reached during a key rotation.
    required: [id, reason]
    properties:
      id: NodeID
      reason: {type: string}

  GossipKeyRotation:
    required: [key, generation, reached]
    properties:
      key: GossipKeyID
      generation: {type: integer, format: uint64, minimum: 0}
      reached: {type: array, items: NodeID, description: The members that have the new key.}
      missed: {type: array, items: MissedMember,
        description: "The members that didn't respond. They get the key when they are reachable again."}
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
      stops:
        type: array
        items: {type: string}
        pointer: true
        description: >-
          The contracts whose seats the vendors' programs will reject until the vendors sign them again. Only set in the
          response to retiring a key.

  SigningKeyState:
    description: >-
      The state of a signing key. The cluster signs with the `current` key. Signatures of a `former` key are still
      valid, and signatures of a `retired` key are not.
    type: string
    enum: [current, former, retired]

  SigningKeyHolder:
    required: [id, answers, current]
    properties:
      id: NodeID
      answers: {type: boolean, description: True if the member responded.}
      current: {type: boolean, description: True if the member has the current private key.}

  SigningKeyList:
    required: [keys, members]
    properties:
      keys: {type: array, items: SigningKey, description: "The keys, newest first."}
      members: {type: array, items: SigningKeyHolder, description: "The members, sorted by id."}
    example:
      keys: [{id: 6a3803d5f059902a, state: current}]
      members: [{id: bordeaux, answers: true, current: true}]

  SigningKeyRotation:
    required: [key, reached]
    properties:
      key: KeyID
      reached: {type: array, items: NodeID, description: The members that have the new key.}
      missed: {type: array, items: MissedMember,
        description: "The members that didn't respond. They get the key when they are reachable again."}
    example: {key: 6a3803d5f059902a, reached: [bordeaux, lyon], missed: [{id: paris, reason: "connection refused"}]}

  Restored:
    required: [cluster, node, created, index, digest, now_index, now_digest]
    properties:
      cluster: {type: string, description: The cluster that wrote the backup.}
      node: {type: string, description: The node that wrote the backup.}
      created: {type: string, format: date-time, description: When the backup was written.}
      index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the backup.}
      digest: {type: string, description: The digest of the backup.}
      now_index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the restored state.}
      now_digest: {type: string, description: The digest of the restored state.}
      changes:
        type: array
        items: AuditChange
        pointer: true # keeps the Go type comparable, as it was released
        description: >-
          What the restore changes, as in its audit entry. An object that it deletes is the `before` of a list such as
          `pools` or `instances.lyon.named_users`. Omitted from the response to a repeated request.
      changes_omitted: {type: integer, format: uint64, minimum: 0,
        description: "The number of additional changes that didn't fit into the response."}
      at_risk: SeatsAtRisk
      warnings: {type: array, items: {type: string}, pointer: true,
        description: "Sentences about who gets access back, what stays removed, and which tickets are dropped."}
    example: {cluster: 01K4JQ2V9M4QH8M3T2W6R5E7YA, node: lyon, created: "2026-09-01T08:01:00Z", index: 1742, digest: "5f0c", now_index: 9134, now_digest: "a3d1"}
