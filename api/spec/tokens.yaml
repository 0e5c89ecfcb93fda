routes:
  - route: GET /v1/tokens
    operationId: listTokens
    kinds: [read, MayReadTokens]
    summary: Lists the API tokens, by number.
    parameters:
      - AfterToken
      - Limit
      - OfCustomer
      - {name: revoked, in: query, description: "List revoked tokens instead.", schema: {type: boolean, default: false}}
    responses:
      200: {description: "A page of tokens, without their secrets.", schema: TokenList}

  - route: POST /v1/tokens
    operationId: createToken
    kinds: [write, MayMakeTokens]
    summary: Makes an API token.
    description: >-
      The cluster keeps only a hash of the secret. If you repeat the request with the same `Idempotency-Key`, you get the same secret as long as the
      cluster remembers the request. Never use that key again for another token.
    body: {schema: TokenCreation}
    responses:
      200: {description: "What a dry run would make, without `token`.", schema: Token}
      201: {description: The token. Only this answer shows its secret., schema: Token, headers: [Location]}
    problems: [vendor_needed, vendor_not_found, vendor_removed, instance_not_found, pool_not_found, token_expired, token_limit_reached, instance_removed,
      person_has_role, customer_limit_reached]
    client: |
      // CreateToken creates an API token. Only this answer contains its secret.
      CreateToken(token apiv1.TokenCreation)

  - route: POST /v1/tokens/bootstrap
    operationId: bootstrapTokens
    kinds: [write, MayAdminister]
    summary: Makes the first operator's token, once.
    description: >-
      You need the token in a node's configuration or an operator's certificate. The request is refused once there is an operator's token that never
      expires. From then on, there is always at least one.
    body: {schema: TokenBootstrap}
    responses:
      200: {description: "What a dry run would make, without `token`.", schema: Token}
      201: {description: The token. Only this answer shows its secret., schema: Token, headers: [Location]}
    problems: [already_bootstrapped, token_limit_reached]

  - route: GET /v1/tokens/self
    operationId: getPrincipal
    kinds: [read, MaySelf]
    summary: Shows who you are to the cluster, and what you may do.
    responses:
      200: {description: "Your name, role and scope.", schema: Principal}
    client: Principal()

  - route: GET /v1/tokens/{token}
    operationId: getToken
    kinds: [read, MayReadTokens]
    summary: Returns a token, without its secret.
    parameters: [TokenID]
    responses:
      200: {description: The token., schema: Token, headers: [ETag]}
    problems: [token_not_found]
    client: Token(id uint64)

  - route: DELETE /v1/tokens/{token}
    operationId: revokeToken
    kinds: [write, MayMakeTokens]
    summary: Revokes a token.
    description: >-
      A node refuses the token as soon as it learns of this, within a heartbeat if it is in touch with the leader. One operator's token that never
      expires always stays.
    parameters: [TokenID]
    responses:
      200: {description: The token that was revoked., schema: Token}
    problems: [token_not_found, last_operator_token]
    client: |
      // RevokeToken revokes a token and returns it as it was before. Each node rejects the token as soon
      // as it has applied the revocation.
      RevokeToken(id uint64)

  - route: PATCH /v1/tokens/{token}
    operationId: limitToken
    kinds: [replace, MayMakeTokens]
    summary: Changes the pools or limits of a client's token, which keeps its secret.
    description: >-
      What the token holds beyond a new limit stays. What it took while it had no limit does not count. It can no longer renew leases in a pool
      that it loses.
    parameters: [TokenID]
    body: {schema: TokenLimits}
    responses:
      200: {description: The token., schema: Token}
    problems: [token_not_found, pool_not_found, vendor_not_found, vendor_removed]
    client: LimitToken(id uint64, limits apiv1.TokenLimits)

parameters:
  TokenID:
    name: token
    in: path
    required: true
    description: The token's number.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 7
  AfterToken:
    name: after
    in: query
    description: Lists the tokens after this number; use `next` of the previous page.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}

schemas:
  AccessRole:
    description: The role of a token, certificate or user.
    type: string
    enum: [operator, site-operator, auditor, instance, client, vendor]

  PoolEntry:
    description: "A pool that a client may use. `*` stands for all pools, and `VENDOR:*` for all of a vendor, also those that are created later."
    type: string
    minLength: 1
    maxLength: 64
    pattern: '^(\*|[A-Za-z0-9][A-Za-z0-9._-]*(:\*)?)$'
    x-go-type: string

  TokenLimits:
    minProperties: 1
    properties:
      max_leases: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: 0 is no limit., pointer: true}
      max_tickets: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: 0 is no limit., pointer: true}
      max_head_start: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: 0 leaves it to the pools., pointer: true}
      pools: {type: array, minItems: 1, maxItems: 64, items: PoolEntry, description: The pools in place of its present ones., pointer: true}
    example: {max_leases: 500000}

  MadeToken:
    required: [id, name, role]
    properties:
      id: {type: integer, format: uint64, minimum: 0}
      name: {type: string}
      role: {type: string}
    example: {id: 9, name: farm, role: client}

  TokenCreation:
    required: [name, role]
    properties:
      name: Name
      role: AccessRole
      expires: {type: string, format: date-time, description: "When the token expires; absent: never.", minLength: 20, maxLength: 35}
      site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: For the role site-operator.}
      instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The instance's serial number, for the role instance."}
      pools: {type: array, minItems: 1, maxItems: 64, items: PoolEntry, description: "For the role client, sorted."}
      groups: {type: array, minItems: 1, maxItems: 64, items: Name, description: "For the role client: the groups that its requests are in (rule W2)."}
      user: {type: string, minLength: 1, maxLength: 254, description: "The only user that a client can name; absent: any."}
      max_leases: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "How many leases the role client can have at a time; 0 is no limit. Absent: 250,000.", pointer: true}
      max_tickets: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "How many tickets the role client can have at a time; 0 is no limit. Absent: 25,000.", pointer: true}
      max_head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "For the role client: the seconds of `head_start` that it may claim, even if a pool allows less (rule Q8)."}
      read_only: {type: boolean, description: "For the role instance: it changes nothing, and can't read the license key."}
      customer: {type: string, minLength: 1, maxLength: 254, description: "Only the contracts of this customer, with their instances, pools and requests."}
      only: {type: string, minLength: 1, maxLength: 9, pattern: "^(reports|help-desk|observe)$", description: "The one task that is left of the role: reports for an auditor, help-desk for a site-operator, observe for an operator."}
      names: {type: boolean, description: It may see names in reports.}
      vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the role vendor; needed only if the cluster has several."}
      person: {type: string, minLength: 1, maxLength: 254, description: "Gives the role to the company account with this name (`oidc.user_claim`), and makes no secret. For the roles operator, site-operator and auditor."}
    example: {name: render-farm, role: client, pools: [design], expires: "2027-01-01T00:00:00Z"}

  TokenBootstrap:
    properties:
      name: Name
    example: {name: first}

  Token:
    required: [id, name, role, created, state]
    properties:
      id: {type: integer, format: uint64, minimum: 1, description: The number is never used again.}
      name: Name
      role: AccessRole
      site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: For the role site-operator.}
      instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The instance's serial number, for the role instance."}
      pools: {type: array, minItems: 1, maxItems: 64, items: PoolEntry, description: "For the role client, sorted."}
      groups: {type: array, minItems: 1, maxItems: 64, items: Name, description: "For the role client: the groups that its requests are in (rule W2)."}
      user: {type: string, minLength: 1, maxLength: 254, description: "The only user that a client can name; absent: any."}
      created: {type: string, format: date-time}
      expires: {type: string, format: date-time, description: "When the token expires; absent: never."}
      used: {type: string, format: date-time, description: "When it was last used, to about an hour; absent: never."}
      state: {type: string, enum: [active, expired], description: "Expired tokens are refused, and stay listed until you revoke them."}
      token: {type: string, description: "The secret, only in the answer to its creation."}
      max_leases: {type: integer, format: uint64, minimum: 1, description: "How many leases a client can have with it at a time, including lingering ones; absent: no limit."}
      max_tickets: {type: integer, format: uint64, minimum: 1, description: "How many tickets a client can have with it at a time, including those with an offer; absent: no limit."}
      leases: {type: integer, format: uint64, minimum: 0, description: Leases taken with it that have not ended. Only for tokens with a limit.}
      tickets: {type: integer, format: uint64, minimum: 0, description: Tickets taken with it that are not gone. Only for tokens with a limit.}
      max_head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "For the role client: the seconds of `head_start` that it may claim, even if a pool allows less (rule Q8)."}
      read_only: {type: boolean, description: "For the role instance: it changes nothing, and can't read the license key."}
      customer: {type: string, minLength: 1, maxLength: 254, description: "Only the contracts of this customer, with their instances, pools and requests."}
      only: {type: string, minLength: 1, maxLength: 9, pattern: "^(reports|help-desk|observe)$", description: "The one task that is left of the role: reports for an auditor, help-desk for a site-operator, observe for an operator."}
      names: {type: boolean, description: It may see names in reports.}
      vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the role vendor; needed only if the cluster has several."}
      maker: {type: string, description: "The actor who made it."}
      revoked: {type: string, format: date-time, description: "When it was revoked."}
      made: {type: array, items: MadeToken, description: "In the answer to a revocation: the tokens in force that it made, also through other tokens."}
      revision: Revision
      person: {type: string, description: "Whose company account has the role. Such a token has no secret."}
    example: {id: 7, name: render-farm, role: client, pools: [design], created: "2026-09-01T09:00:00Z", expires: "2027-01-01T00:00:00Z", state: active}

  TokenList:
    required: [tokens]
    properties:
      tokens: {type: array, items: Token}
      next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one.}

  Principal:
    required: [kind, actor, role]
    properties:
      kind: {type: string, enum: [file, token, certificate, oidc], description: "How you proved who you are: with a token in the node's configuration, an API token, a certificate or an OpenID Connect token."}
      actor: {type: string, description: Your name in the audit trail.}
      role: {type: string, description: "The role; `root` for the operator's token of the node's configuration, which may do everything."}
      site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: For the role site-operator.}
      instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The instance's serial number, for the role instance."}
      pools: {type: array, minItems: 1, maxItems: 64, items: Name, description: "For the role client, sorted. In place of a wildcard it has the first 64 pools that it covers now."}
      user: {type: string, minLength: 1, maxLength: 254, description: "The only user that a client can name; absent: any."}
      person: {type: string, description: "The name under which you have seats; absent: you are no person."}
      issuer: {type: string, description: "The OpenID Connect issuer, for the kind oidc."}
      subject: {type: string, description: "The user's id at the issuer (sub), for the kind oidc."}
      token: Token
      customer: {type: string, minLength: 1, maxLength: 254, description: "Only the contracts of this customer, with their instances, pools and requests."}
      only: {type: string, minLength: 1, maxLength: 9, pattern: "^(reports|help-desk|observe)$", description: "The one task that is left of the role: reports for an auditor, help-desk for a site-operator, observe for an operator."}
      names: {type: boolean, description: It may see names in reports.}
      vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the role vendor; needed only if the cluster has several."}
    example: {kind: token, actor: token-7, role: client, pools: [design]}
