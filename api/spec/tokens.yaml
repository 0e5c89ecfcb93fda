routes:
  - route: GET /v1/tokens
    operationId: listTokens
    kinds: [read, MayReadTokens]
    summary: Lists API tokens, sorted by id.
    parameters:
      - AfterToken
      - Limit
      - OfCustomer
      - name: revoked
        in: query
        description: Lists the revoked tokens instead.
        schema: {type: boolean, default: false}
      - name: attention
        in: query
        description: >-
          Leaves out the tokens of hosted customers, unless they hold a person's role or `licet doctor` would warn of
          their expiry.
        schema: {type: boolean, default: false}
    responses:
      200: {description: "A page of tokens, without their secrets.", schema: TokenList}
    client: |
      // Tokens lists one page of tokens, in id order.
      Tokens(page NumberPage)?after=page.After&limit=page.Limit

      // RevokedTokens lists one page of revoked tokens, in id order.
      RevokedTokens(page NumberPage)?revoked=true&after=page.After&limit=page.Limit

  - route: POST /v1/tokens
    operationId: createToken
    kinds: [write, MayManageTokens]
    summary: Creates an API token.
    description: >-
      The cluster stores only a hash of the secret. If you repeat the request with the same `Idempotency-Key`, you get
      the same secret for as long as the cluster remembers the request. Never reuse that key for another token.
    body: {schema: TokenCreation}
    responses:
      200: {description: "The token that a dry run would create, without `token`.", schema: Token}
      201:
        description: The new token. This is the only response that contains its secret.
        schema: Token
        headers: [Location]
    problems: [vendor_needed, vendor_not_found, vendor_removed, instance_not_found, pool_not_found, token_expired, token_limit_reached, instance_removed,
      person_has_role, customer_limit_reached, unsupported]
    client: |
      // CreateToken creates an API token. Only this answer contains its secret.
      CreateToken(token apiv1.TokenCreation)

  - route: POST /v1/tokens/bootstrap
    operationId: bootstrapTokens
    kinds: [write, MayAdminister]
    summary: Creates the first operator token.
    description: >-
      Authenticate with the token from a node's configuration or with an operator certificate. The request is rejected
      if the cluster already has an operator token that never expires. From then on, the cluster always keeps at least
      one such token.
    body: {schema: TokenBootstrap}
    responses:
      200: {description: "The token that a dry run would create, without `token`.", schema: Token}
      201:
        description: The new token. This is the only response that contains its secret.
        schema: Token
        headers: [Location]
    problems: [already_bootstrapped, token_limit_reached]

  - route: GET /v1/tokens/self
    operationId: getPrincipal
    kinds: [read, MaySelf]
    summary: Returns the caller's identity, role and scope.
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
    kinds: [write, MayManageTokens]
    summary: Revokes a token.
    description: >-
      The token fails at once for writes and up-to-date reads. It fails for everything else as soon as a node learns of
      the revocation, which takes at most one heartbeat if the node is connected to the leader. You can't revoke the
      last operator token that never expires.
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
    kinds: [replace, MayManageTokens]
    summary: Changes the pools, limits or expiry of a client token, without changing its secret.
    description: >-
      If the token already holds more than a new limit, those leases and tickets continue. Anything that it took while
      it had no limit doesn't count towards the new one. If you remove a pool, the token can no longer renew its leases
      in that pool.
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
    description: The token's id.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 7
  AfterToken:
    name: after
    in: query
    description: Starts the page after the token with this id. Use `next` from the previous page.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}

schemas:
  AccessRole:
    description: The role of a token, certificate or user.
    type: string
    enum: [operator, site-operator, auditor, instance, client, vendor]

  PoolEntry:
    description: >-
      A pool that a client token may use. `*` matches all pools, and `VENDOR:*` matches all pools of one vendor.
      Wildcards also match pools that are created later.
    type: string
    minLength: 1
    maxLength: 64
    pattern: '^(\*|[A-Za-z0-9][A-Za-z0-9._-]*(:\*)?)$'
    x-go-type: string

  TokenLimits:
    description: Changes to a client token. Omitted fields stay as they are.
    minProperties: 1
    properties:
      max_leases: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, pointer: true,
        description: The maximum number of concurrent leases. 0 means no limit.}
      max_tickets: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, pointer: true,
        description: The maximum number of concurrent tickets. 0 means no limit.}
      max_head_start:
        type: integer
        format: uint32
        minimum: 0
        maximum: 2592000
        description: >-
          The highest priority (`head_start`) that the token may request, in seconds. With 0, only each pool's own
          maximum applies.
        pointer: true
      pools: {type: array, minItems: 1, maxItems: 64, items: PoolEntry, pointer: true,
        description: The pools that the token may use. The list replaces the current one.}
      never_expires: {type: boolean,
        description: "Lifts the token's expiry, even if it has passed. Your own token must have no expiry."}
      expires: {type: string, format: date-time, minLength: 20, maxLength: 35,
        description: "The new expiry. You can't extend a token beyond your own, or give a buyer's key an expiry."}
    example: {max_leases: 500000}

  MadeToken:
    description: A token that was created with another token.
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
      replaces: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "For the `client` role, a client token of the same customer to revoke in the same step (rule M15)."}
      license_key: {type: boolean, description: "For the `client` role, also return the token as a license key."}
      expires: {type: string, format: date-time, minLength: 20, maxLength: 35,
        description: "When the token expires. By default, it never does."}
      site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "For the `site-operator` role, the site that the token is limited to."}
      instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "For the `instance` role, the serial number of the instance."}
      pools: {type: array, minItems: 1, maxItems: 64, items: PoolEntry,
        description: "For the `client` role, the pools that the token may use, sorted by name."}
      groups: {type: array, minItems: 1, maxItems: 64, items: NameOfGroup,
        description: "For the `client` role, the groups that all of the token's requests belong to (rule W2)."}
      user:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          For the `client` role, the only user that the token can act for. If omitted, it can act for any user.
      max_leases:
        type: integer
        format: uint64
        minimum: 0
        maximum: 1000000000
        description: >-
          For the `client` role, the maximum number of concurrent leases. 0 means no limit. Defaults to 250,000.
        pointer: true
      max_tickets:
        type: integer
        format: uint64
        minimum: 0
        maximum: 1000000000
        description: >-
          For the `client` role, the maximum number of concurrent tickets. 0 means no limit. Defaults to 25,000.
        pointer: true
      max_head_start:
        type: integer
        format: uint32
        minimum: 1
        maximum: 2592000
        description: >-
          For the `client` role, the highest priority (`head_start`) that the token may request, in seconds. It applies
          even if a pool's own maximum is lower (rule Q8).
      reports_faults: {type: boolean,
        description: "For the `client` role, lets a job take its own shared resource out of service (rule V15)."}
      read_only: {type: boolean,
        description: "For the `instance` role, prevents the token from changing anything and from reading the license key."}
      customer: {type: string, minLength: 1, maxLength: 254,
        description: "Limits the token to this customer's contracts, and to their instances, pools and license requests."}
      only:
        type: string
        minLength: 1
        maxLength: 9
        pattern: "^(reports|help-desk|observe|shop|slurm)$"
        description: >-
          Limits the role to one task: `reports` or `slurm` for an auditor, `help-desk` for a site operator, or
          `observe` or `shop` for an operator.
      sells_to: {type: array, minItems: 1, maxItems: 50, items: Line,
        description: "For a shop, the only customers that the token can sell to, read and suspend. They need not exist yet."}
      names: {type: boolean, description: "If true, the token may see real names in reports instead of pseudonyms."}
      vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "For the `vendor` role, the name of the vendor. It is needed only if the cluster has several vendors."}
      person:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          Assigns the role to the company account with this name (see `oidc.user_claim`) instead of creating a secret.
          This works for the `operator`, `site-operator` and `auditor` roles.
    example: {name: render-farm, role: client, pools: [design], expires: "2027-01-01T00:00:00Z"}

  TokenBootstrap:
    properties:
      name: Name
    example: {name: first}

  Token:
    description: An API token.
    required: [id, name, role, created, state]
    properties:
      id: {type: integer, format: uint64, minimum: 1, description: "The token's id, which is never reused."}
      name: Name
      role: AccessRole
      site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "For the `site-operator` role, the site that the token is limited to."}
      instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "For the `instance` role, the serial number of the instance."}
      pools: {type: array, minItems: 1, maxItems: 64, items: PoolEntry,
        description: "For the `client` role, the pools that the token may use, sorted by name."}
      groups: {type: array, minItems: 1, maxItems: 64, items: NameOfGroup,
        description: "For the `client` role, the groups that all of the token's requests belong to (rule W2)."}
      user:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          For the `client` role, the only user that the token can act for. If omitted, it can act for any user.
      created: {type: string, format: date-time}
      expires: {type: string, format: date-time, description: When the token expires. Omitted if it never does.}
      used: {type: string, format: date-time,
        description: "When the token was last used, accurate to about an hour. Omitted if it has never been used."}
      state:
        type: string
        enum: [active, expired]
        description: >-
          Whether the token is `active` or `expired`. Expired tokens are rejected, and stay in the list until you revoke
          them.
      token: {type: string, description: The secret. Only returned when the token is created.}
      license_key: {type: string,
        description: "The secret as a short key that a buyer can type. Returned with `token`, if it was asked for."}
      max_leases: {type: integer, format: uint64, minimum: 1,
        description: "The maximum number of concurrent leases, including lingering ones. Omitted if there is no limit."}
      max_tickets:
        type: integer
        format: uint64
        minimum: 1
        description: >-
          The maximum number of concurrent tickets, including those with an offer. Omitted if there is no limit.
      leases: {type: integer, format: uint64, minimum: 0,
        description: The number of current leases that were checked out with the token. Only set for tokens with a limit.}
      tickets: {type: integer, format: uint64, minimum: 0,
        description: The number of current tickets that were created with the token. Only set for tokens with a limit.}
      max_head_start:
        type: integer
        format: uint32
        minimum: 1
        maximum: 2592000
        description: >-
          For the `client` role, the highest priority (`head_start`) that the token may request, in seconds. It applies
          even if a pool's own maximum is lower (rule Q8).
      read_only: {type: boolean,
        description: "For the `instance` role, prevents the token from changing anything and from reading the license key."}
      customer: {type: string, minLength: 1, maxLength: 254,
        description: "Limits the token to this customer's contracts, and to their instances, pools and license requests."}
      only:
        type: string
        minLength: 1
        maxLength: 9
        pattern: "^(reports|help-desk|observe|shop|slurm)$"
        description: >-
          Limits the role to one task: `reports` or `slurm` for an auditor, `help-desk` for a site operator, or
          `observe` or `shop` for an operator.
      names: {type: boolean, description: "If true, the token may see real names in reports instead of pseudonyms."}
      vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "For the `vendor` role, the name of the vendor. It is needed only if the cluster has several vendors."}
      sells_to: {like: TokenCreation}
      reports_faults: {like: TokenCreation}
      maker: {type: string, description: "Who created the token, by their name in the audit trail."}
      revoked: {type: string, format: date-time, description: When the token was revoked.}
      made:
        type: array
        items: MadeToken
        description: >-
          The active tokens that were created with this token, directly or through other tokens. Only set in the
          response to a revocation.
      revision: Revision
      person: {type: string, description: The company account that the role is assigned to. Such a token has no secret.}
      warnings: {like: PoolChange}
    example: {id: 7, name: render-farm, role: client, pools: [design], created: "2026-09-01T09:00:00Z", expires: "2027-01-01T00:00:00Z", state: active}

  TokenList:
    required: [tokens]
    properties:
      tokens: {type: array, items: Token}
      next: {type: integer, format: uint64, minimum: 1,
        description: "The value of `after` for the next page. Omitted on the last page."}

  Principal:
    description: The caller's identity, role and scope.
    required: [kind, actor, role]
    properties:
      kind:
        type: string
        enum: [file, token, certificate, oidc]
        description: >-
          How you authenticated: with a token from the node's configuration (`file`), an API token (`token`), a client
          certificate (`certificate`) or an OpenID Connect token (`oidc`).
      actor: {type: string, description: Your name in the audit trail.}
      suspension: {type: string, description: "If your hosted customer is suspended, a message that says so and whom to contact."}
      role:
        type: string
        description: >-
          Your role. The operator token from the node's configuration has the role `root`, which may do everything.
      site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "For the `site-operator` role, the site that the token is limited to."}
      instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "For the `instance` role, the serial number of the instance."}
      pools:
        type: array
        minItems: 1
        maxItems: 64
        items: Name
        description: >-
          For the `client` role, the pools that you may use, sorted by name. A wildcard is expanded to the first 64
          pools that it currently matches.
      user:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          For the `client` role, the only user that the token can act for. If omitted, it can act for any user.
      person: {type: string,
        description: "The user name under which you hold seats. Omitted if your credentials don't identify a person."}
      issuer: {type: string, description: "For OpenID Connect, the issuer URL of the identity provider."}
      subject: {type: string, description: "For OpenID Connect, your id at the identity provider (the `sub` claim)."}
      token: Token
      customer: {type: string, minLength: 1, maxLength: 254,
        description: "Limits the token to this customer's contracts, and to their instances, pools and license requests."}
      only:
        type: string
        minLength: 1
        maxLength: 9
        pattern: "^(reports|help-desk|observe|shop|slurm)$"
        description: >-
          Limits the role to one task: `reports` or `slurm` for an auditor, `help-desk` for a site operator, or
          `observe` or `shop` for an operator.
      names: {type: boolean, description: "If true, the token may see real names in reports instead of pseudonyms."}
      vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "For the `vendor` role, the name of the vendor. It is needed only if the cluster has several vendors."}
    example: {kind: token, actor: token-7, role: client, pools: [design]}
