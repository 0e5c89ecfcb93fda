routes:
  - route: GET /v1/keys
    operationId: getKeys
    kinds: [read, MaySelf]
    summary: Returns the public keys of the vendors and of the cluster.
    description: Use the cluster's signing keys to verify license keys offline.
    responses:
      200: {description: The keys., schema: Keys}
    client: |
      // Keys returns the public keys of the accepted vendors and of the cluster.
      Keys()

  - route: GET /v1/vendor-keys
    operationId: listVendorKeys
    kinds: [read, MayReadVendorKeys]
    summary: Lists the active and revoked keys of vendors, highest rank first.
    description: >-
      The cluster accepts contracts that are signed by an active key. A key can revoke itself and the lower-ranked keys
      of the same vendor. A caller with the `vendor` role sees only its own keys.
    responses:
      200: {description: The keys., schema: VendorKeyList}
    client: VendorKeys()

  - route: POST /v1/vendor-keys
    operationId: changeVendorKeys
    kinds: [write, MayChangeVendorKeys]
    summary: Applies a key rotation record, which adds, revokes or replaces a vendor key.
    description: >-
      The record must be signed by an active vendor key. To revoke a key, it must be signed by that key or by a
      higher-ranked one (rule C2). Applying the same record again changes nothing. A revoked key can never be restored.
      Active contracts that it signed stay valid, and show `vendor_key_revoked`.
    body: {schema: VendorStatement}
    responses:
      200: {description: "The keys that the record names, in their new state.", schema: VendorKeyChange}
    problems: [vendor_key_taken, vendor_removed, vendor_key_not_found, last_vendor_key, vendor_key_limit_reached, vendor_key_limited, vendor_key_outranked, vendor_key_revoked,
      document_invalid]
    client: |
      // ChangeVendorKeys applies a vendor's signed key rotation record (rule C2).
      ChangeVendorKeys(statement string)

schemas:
  PublicKey:
    required: [id, pem]
    properties:
      id: {type: string, pattern: "^[0-9a-f]{16}$", example: 9f86d081884c7d65,
        description: The id by which signed documents refer to the key.}
      pem: {type: string, description: An Ed25519 public key in PEM format (RFC 8410).}
      vendor: {type: string,
        description: The vendor that owns the key. Omitted if the cluster has only its unnamed first vendor.}

  Keys:
    required: [cluster, vendor_keys, signing_keys]
    properties:
      cluster: {type: string, description: The cluster's id.}
      vendor_keys: {type: array, items: PublicKey,
        description: The active vendor keys. The cluster accepts contracts that are signed by one of them (rule C2).}
      signing_keys: {type: array, items: PublicKey,
        description: "The cluster's signing keys, newest first. Use them to verify license keys."}

  KeyID:
    description: The id of a public key, which is the first 16 hex digits of its hash.
    type: string
    minLength: 16
    maxLength: 16
    pattern: "^[0-9a-f]{16}$"

  VendorStatement:
    required: [statement]
    properties:
      statement: {type: string, minLength: 1, maxLength: 262144,
        description: "A signed key rotation record, as `licet vendor endorse` writes it."}
    example: {statement: "licet-vendor-v1.9f86d081884c7d65.eyJyZXZva2VzIjoiIn0.c2lnbmF0dXJl"}

  VendorKey:
    required: [id, pem, state]
    properties:
      id: KeyID
      pem: {type: string, description: The public key in PEM format.}
      state: VendorKeyState
      vendor: {type: string,
        description: The vendor that owns the key. Omitted if the cluster has only its unnamed first vendor.}
      name: {type: string, description: "The key's name in the key rotation record that added it."}
      added: {type: string, format: date-time,
        description: When the key was added. Omitted if it was added together with its vendor.}
      added_by: {type: string, description: Who submitted the key rotation record that added the key.}
      added_with: {type: string, description: The id of the key that signed that record.}
      revoked: {type: string, format: date-time, description: "When the key was revoked, if it was."}
      revoked_by: {type: string, description: Who submitted the key rotation record that revoked the key.}
      revoked_with: {type: string, description: The id of the key that signed the revocation.}
      limits: VendorKeyLimits
      spare_record: {type: string,
        description: "In a list, the key rotation record that makes this key a spare. It is not secret (rule C9)."}

  VendorKeyLimits:
    description: Limits on the contracts that a key can sign. A key without limits can sign any contract.
    required: [until]
    properties:
      customers: {type: array, items: {type: string},
        description: The only customers for which the key can sign contracts.}
      users: {type: object, additionalProperties: {type: integer, format: uint64}, x-go-type: Quantities,
        description: "The maximum number of named users in a contract, by area."}
      products: {type: object, additionalProperties: {type: integer, format: uint64}, x-go-type: Quantities,
        description: "The maximum number of seats in a contract, by product."}
      until: {type: string, format: date-time, description: The latest end date that a contract can have.}

  VendorKeyState:
    description: Whether a vendor key is active (`in_force`) or `revoked`.
    type: string
    enum: [in_force, revoked]

  VendorKeyList:
    required: [vendor_keys]
    properties:
      vendor_keys: {type: array, items: VendorKey, description: "The keys, highest rank first."}

  DroppedRevision:
    required: [contract, revision]
    properties:
      contract: ContractName
      revision: {type: integer, format: uint64, minimum: 1}

  VendorKeyChange:
    properties:
      added: VendorKey
      revoked: VendorKey
      dropped: {type: array, items: DroppedRevision, pointer: true,
        description: The pending contract revisions that were dropped because the revoked key signed them.}
