routes:
  - route: GET /v1/vendors
    operationId: listVendors
    kinds: [read, MayReadVendorKeys]
    summary: Lists the vendors, including removed ones.
    description: The role vendor sees only itself.
    responses:
      200: {description: The vendors., schema: VendorList}
    client: Vendors()

  - route: POST /v1/vendors
    operationId: admitVendor
    kinds: [write, MayAdminister]
    summary: Admits a vendor (rule V1).
    description: >-
      From then on only the vendor changes its keys. Admitting it again changes nothing. A removed vendor comes back with the keys and contracts
      that it had.
    body: {schema: VendorAdmission}
    responses:
      200: {description: The vendor., schema: Vendor}
    problems: [vendor_exists, vendor_key_taken, vendor_limit_reached]

  - route: PATCH /v1/vendors/{vendor}
    operationId: renameVendor
    kinds: [replace, MayAdminister]
    summary: Gives the cluster's first vendor a name.
    description: The name `first` keeps working.
    parameters: [VendorName]
    body: {schema: VendorRenaming}
    responses:
      200: {description: The vendor., schema: Vendor}
    problems: [vendor_not_found, vendor_exists, vendor_name_fixed, vendor_removed]

  - route: DELETE /v1/vendors/{vendor}
    operationId: removeVendor
    kinds: [write, MayAdminister]
    summary: Parts with a vendor that has no pools and instances (rule V3).
    description: >-
      Its tokens are revoked, and its license requests and shares are deleted. Its contracts leave all lists; only their pages of usage can still
      be read.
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
    description: A contract's id, or VENDOR:ID. You need the vendor only if several use the id. `own:POOL` stands for a pool's own seats (rule V4).
    type: string
    minLength: 1
    maxLength: 64
    pattern: "^([A-Za-z0-9][A-Za-z0-9._-]{0,63}:)?[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"
    x-go-type: string

  VendorAdmission:
    required: [name, keys]
    properties:
      name: Name
      keys: {type: string, minLength: 1, maxLength: 16384, description: "Up to 16 public keys as PEM, the most senior first."}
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
      keys: {type: array, items: KeyID, description: "Its keys in force, the most senior first."}
      admitted: {type: string, format: date-time, description: Absent if the cluster has had the vendor from the start.}
      removed: {type: string, format: date-time, description: Absent unless it is removed.}
      contracts: {type: integer, format: uint64, minimum: 0, description: "In the answer to a change: how many contracts left or came back with it."}
      tokens: {type: integer, format: uint64, minimum: 0, description: "In the answer to a removal: how many tokens were revoked."}
      revision: Revision
    example: {name: north, keys: [9f86d081884c7d65], admitted: "2026-09-01T08:00:00Z"}

  VendorList:
    required: [vendors]
    properties:
      vendors: {type: array, items: Vendor, description: "The first vendor, and then the others by name."}
