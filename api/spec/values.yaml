# Values that many nouns use.
parameters:
  Limit:
    name: limit
    in: query
    description: The maximum number of items on a page.
    schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
  Search:
    name: search
    in: query
    description: >-
      Lists only items whose name contains this text, ignoring case. For leases, the search covers the user and the
      host.
    schema: Line
  AfterNumber:
    name: after
    in: query
    description: Starts the page after the item with this number. Use `next` from the previous page.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}

headers:
  Location:
    description: The path of the new object.
    required: true
    schema: {type: string, pattern: "^/v1/"}

schemas:
  Name:
    description: >-
      The name of a vendor, instance, area, product or pool. It starts with a letter or digit, and can also contain
      dots, underscores and hyphens.
    type: string
    minLength: 1
    maxLength: 64
    pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$"
    x-go-type: string

  Line:
    description: One line of text without control characters, up to 254 bytes of UTF-8.
    type: string
    minLength: 1
    maxLength: 254
    x-go-type: string

  Time:
    description: A timestamp in RFC 3339 format.
    type: string
    format: date-time
    minLength: 20
    maxLength: 35
    x-go-type: time.Time

  NodeID:
    description: The id of a node.
    type: string
    minLength: 1
    maxLength: 63
    pattern: "^[a-z0-9][a-z0-9-]*$"
    x-go-type: string

  Count:
    description: A number of named users or seats.
    type: integer
    format: uint64
    minimum: 0
    maximum: 1000000000
    x-go-type: uint64

  Quantities:
    description: >-
      A map from area name to a number, with up to 64 entries. Area names follow the same rules as other names.
    type: object
    maxProperties: 64
    additionalProperties: Count
    example: {primary: 15, extranet: 20}

  SomeQuantities:
    description: A map from area name to a number, with 1 to 64 entries.
    type: object
    minProperties: 1
    maxProperties: 64
    additionalProperties: Count
    example: {primary: 15}
    x-go-type: Quantities
