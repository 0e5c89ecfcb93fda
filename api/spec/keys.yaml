routes:
  - route: GET /v1/keys
    operationId: getKeys
    kinds: [read, MaySelf]
    summary: Returns the public keys of the vendors and of the cluster.
    description: The signing keys verify license keys offline.
    responses:
      200: {description: The keys., schema: Keys}
    client: |
      // Keys returns the public keys of the accepted vendors and of the cluster.
      Keys()

  - route: GET /v1/vendor-keys
    operationId: listVendorKeys
    kinds: [read, MayReadVendorKeys]
    summary: Lists the keys of vendors, in force or revoked, the most senior first.
    description: A key can revoke itself and the later keys of its vendor. The role vendor sees only its own. The cluster accepts contracts that a key in force signed.
    responses:
      200: {description: The keys., schema: VendorKeyList}
    client: VendorKeys()

  - route: POST /v1/vendor-keys
    operationId: changeVendorKeys
    kinds: [write, MayChangeVendorKeys]
    summary: Adds, revokes or replaces a vendor key with a signed statement.
    description: >-
      The signature must come from a vendor key in force that is not junior to the one that it revokes (rule C2). Sending the statement again
      changes nothing. A revoked key never comes back. Contracts in force that it signed go on, with `vendor_key_revoked`.
    body: {schema: VendorStatement}
    responses:
      200: {description: "The keys in the statement, as they are now.", schema: VendorKeyChange}
    problems: [vendor_key_taken, vendor_removed, vendor_key_not_found, last_vendor_key, vendor_key_limit_reached, vendor_key_limited, vendor_key_outranked, vendor_key_revoked,
      document_invalid]
    client: |
      // ChangeVendorKeys applies a vendor's signed statement about its keys (rule C2).
      ChangeVendorKeys(statement string)

schemas:
  PublicKey:
    required: [id, pem]
    properties:
      id: {type: string, pattern: "^[0-9a-f]{16}$", description: The key's id in signed documents., example: 9f86d081884c7d65}
      pem: {type: string, description: An Ed25519 key as PEM "PUBLIC KEY" (RFC 8410).}
      vendor: {type: string, description: Whose key it is; absent if the cluster has only its unnamed first vendor.}

  Keys:
    required: [cluster, vendor_keys, signing_keys]
    properties:
      cluster: {type: string, description: The cluster's id.}
      vendor_keys: {type: array, items: PublicKey, description: The cluster accepts contracts that one of these signed (rule C2).}
      signing_keys: {type: array, items: PublicKey, description: These verify license keys; the newest first.}

  KeyID:
    description: The first digits of a public key's hash.
    type: string
    minLength: 16
    maxLength: 16
    pattern: "^[0-9a-f]{16}$"

  VendorStatement:
    required: [statement]
    properties:
      statement: {type: string, minLength: 1, maxLength: 262144, description: "A signed statement, as `licet vendor endorse` writes it."}
    example: {statement: "licet-vendor-v1.9f86d081884c7d65.eyJyZXZva2VzIjoiIn0.c2lnbmF0dXJl"}

  VendorKey:
    required: [id, pem, state]
    properties:
      id: KeyID
      pem: {type: string, description: The public key.}
      state: VendorKeyState
      vendor: {type: string, description: Whose key it is; absent if the cluster has only its unnamed first vendor.}
      name: {type: string, description: Its name in the statement that added it.}
      added: {type: string, format: date-time, description: Absent if the cluster has had the key as long as its vendor.}
      added_by: {type: string, description: Who sent the statement.}
      added_with: {type: string, description: The id of the key that signed it.}
      revoked: {type: string, format: date-time}
      revoked_by: {type: string}
      revoked_with: {type: string}
      limits: VendorKeyLimits

  VendorKeyLimits:
    description: What the key can sign. Without limits it can sign anything.
    required: [until]
    properties:
      customers: {type: array, items: {type: string}, description: The only customers.}
      users: {type: object, additionalProperties: {type: integer, format: uint64}, description: The most accounts in each contract by area., x-go-type: Quantities}
      products: {type: object, additionalProperties: {type: integer, format: uint64}, description: The most seats in each contract by product., x-go-type: Quantities}
      until: {type: string, format: date-time, description: The latest end of a contract.}

  VendorKeyState:
    type: string
    enum: [in_force, revoked]

  VendorKeyList:
    required: [vendor_keys]
    properties:
      vendor_keys: {type: array, items: VendorKey, description: The most senior first.}

  DroppedRevision:
    required: [contract, revision]
    properties:
      contract: ContractName
      revision: {type: integer, format: uint64, minimum: 1}

  VendorKeyChange:
    properties:
      added: VendorKey
      revoked: VendorKey
      dropped: {type: array, items: DroppedRevision, pointer: true, description: "The revisions that the revoked key signed, and that were waiting for their start."}
