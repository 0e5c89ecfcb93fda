routes:
  - route: GET /v1/vendors
    operationId: listVendors
    kinds: [read, MayReadVendorKeys]
    summary: Lists the vendors, including removed ones.
    description: A caller with the `vendor` role sees only its own vendor.
    responses:
      200: {description: The vendors., schema: VendorList}
    client: Vendors()

  - route: POST /v1/vendors
    operationId: admitVendor
    kinds: [write, MayAdminister]
    summary: Adds a vendor with its public keys (rule V1).
    description: >-
      From then on, only the vendor can change its keys. Adding the same vendor again changes nothing. If you add a
      vendor that was removed, its keys and contracts are restored.
    body: {schema: VendorAdmission}
    responses:
      200: {description: The vendor., schema: Vendor}
    problems: [vendor_exists, vendor_key_taken, vendor_limit_reached]

  - route: PATCH /v1/vendors/{vendor}
    operationId: renameVendor
    kinds: [replace, MayAdminister]
    summary: Gives a name to the cluster's unnamed first vendor.
    description: The name `first` keeps working.
    parameters: [VendorName]
    body: {schema: VendorRenaming}
    responses:
      200: {description: The vendor., schema: Vendor}
    problems: [vendor_not_found, vendor_exists, vendor_name_fixed, vendor_removed]

  - route: DELETE /v1/vendors/{vendor}
    operationId: removeVendor
    kinds: [write, MayAdminister]
    summary: Removes a vendor that has no pools or instances (rule V3).
    description: >-
      The vendor's tokens are revoked, and its license requests and site quotas are deleted. Its contracts disappear
      from all lists, but you can still read their signed usage reports.
    parameters: [VendorName]
    responses:
      200: {description: The vendor., schema: Vendor}
    problems: [vendor_not_found, vendor_in_use, vendor_removed]
    client: RemoveVendor(name string)

parameters:
  VendorName:
    name: vendor
    in: path
    required: true
    description: The vendor's name.
    schema: Name
    example: north

schemas:
  ContractName:
    description: >-
      A contract's id, or `VENDOR:ID` if several vendors use that id. `own:POOL` takes the place of a contract for the
      resource pool POOL (rule V4).
    type: string
    minLength: 1
    maxLength: 64
    pattern: "^([A-Za-z0-9][A-Za-z0-9._-]{0,63}:)?[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"
    x-go-type: string

  VendorAdmission:
    required: [name, keys]
    properties:
      name: Name
      keys: {type: string, minLength: 1, maxLength: 16384,
        description: "Up to 16 public keys in PEM format, highest rank first. A key can revoke the keys that follow it."}
    example: {name: north, keys: "-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=\n-----END PUBLIC KEY-----\n"}

  VendorRenaming:
    required: [name]
    properties:
      name: Name
    example: {name: themis}

  Vendor:
    required: [name, keys]
    properties:
      name: Name
      keys: {type: array, items: KeyID, description: "The ids of the vendor's active keys, highest rank first."}
      admitted: {type: string, format: date-time,
        description: When the vendor was added. Omitted if the cluster was created with this vendor.}
      removed: {type: string, format: date-time, description: "When the vendor was removed, if it was."}
      contracts:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of contracts that were removed or restored with the vendor. Only set in responses to writes.
      tokens: {type: integer, format: uint64, minimum: 0,
        description: The number of tokens that were revoked. Only set in the response to a removal.}
      revision: Revision
    example: {name: north, keys: [9f86d081884c7d65], admitted: "2026-09-01T08:00:00Z"}

  VendorList:
    required: [vendors]
    properties:
      vendors: {type: array, items: Vendor,
        description: "The cluster's first vendor, followed by the others sorted by name."}
