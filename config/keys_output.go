package config

import "time"

// outputKeys configure what a node writes and sends: the sections audit, backup, mail, webhooks, log and tracing.
func (c *Config) outputKeys() keyTable { //nolint:funlen // it is a table
	return keyTable{
		{
			name: "audit.file_bytes", defaultText: "64 MiB",
			doc:  "Size at which the node starts a new audit trail file.",
			kind: size(&c.Audit.FileBytes, 64<<10, 1<<30),
		},
		{
			name: "audit.total_bytes", defaultText: "4 GiB",
			doc: "Maximum total size of the audit trail files. Beyond that, the node deletes the oldest file. " +
				"An audit entry takes about 250 bytes once its file is compressed, and renewals are dropped then. " +
				"It must be at least twice audit.file_bytes. To keep more history, copy the files elsewhere; " +
				"`licet audit verify` can still check them.",
			kind: size(&c.Audit.TotalBytes, 128<<10, 1<<40),
		},
		{
			name: "audit.copy_file", perNode: true,
			doc: "File to which this node also writes each audit entry, as a line of JSON. " +
				"If logrotate moves the file, the node starts a new one. Check it with `licet audit verify --file`. " +
				"Unlike other file names, a relative one starts at the node's working directory.",
			// The node writes this file. The kind notAFile turns off the checks that are meant for files that it reads.
			kind: fileName(&c.Audit.CopyFile, notAFile),
		},
		{
			name: "audit.copy_syslog",
			doc: "Syslog server to which this node sends audit entries (RFC 5424). Over tls and tcp, messages are " +
				"framed by octet counting (RFC 6587). Over udp or a local socket, messages can be lost. " +
				"If the server closes a connection within 15 seconds of a message, the node sends it again.",
			kind: scalar(&c.Audit.CopySyslog, orEmpty(parseSyslogURL),
				"tls://host:port, tcp://host:port, udp://host:port or unix:///path/of/socket"),
		},
		{
			name: "audit.copy_syslog_ca",
			doc: "PEM file with the CAs that verify the syslog server's certificate. " +
				"If empty, the system's CAs are used.",
			kind: fileName(&c.Audit.CopySyslogCA, publicFile),
		},
		{
			name: "audit.copy_syslog_heartbeats", defaultText: "false",
			doc: "Whether the syslog server also gets the entries for lease renewals, ticket keep-alives and every " +
				"repeat of a denied request.",
			kind: boolean(&c.Audit.CopySyslogHeartbeats),
		},

		{
			name: "backup.dir", perNode: true,
			doc: "Directory for the backups. If empty, they go to backups/ in node.data_dir. licet creates the " +
				"directory. Several nodes and clusters can share one, because each node deletes only its own files.",
			kind: fileName(&c.Backup.Dir, directory),
		},
		{
			name: "backup.every", defaultText: "24h",
			doc:  "Time between backups; 0s turns automatic backups off.",
			kind: durationOrNever(&c.Backup.Every, 7*24*time.Hour),
		},
		{
			name: "backup.copy_dir", reloadable: true,
			doc: "Directory on a network share that gets a copy of each backup, and keeps as many as backup.dir " +
				"does. licet doesn't create it: use a subdirectory of the share, so that the copy fails if the share " +
				"is not mounted. The Linux service can write to directories under /mnt.",
			kind: scalar(&c.Backup.CopyDir, orEmpty(parseAbsolutePath), "an absolute path, starting with /"),
		},
		{
			name: "backup.copy_command", reloadable: true,
			doc: "Shell command that copies a backup off the machine. /bin/sh runs it as the node's user, with the " +
				"file's name in $1, also for each new file of the history. It must exit with status 0 within an hour.",
			kind: shortText(&c.Backup.CopyCommand),
		},

		{
			name: "mail.server",
			doc:  "Host and port of the SMTP server. The port is usually 587 with starttls, and 465 with tls.",
			kind: scalar(&c.Mail.Server, orEmpty(parseReachable), reachableAllowed),
		},
		{
			name: "mail.security", defaultText: "starttls",
			doc: "How the connection to the mail server is encrypted. With starttls, licet sends nothing if the " +
				"server doesn't offer encryption. With tls, the connection is encrypted from the start. " +
				"Use none only for a server on the same machine.",
			kind: choice(&c.Mail.Security, "starttls", "tls", "none"),
		},
		{
			name: "mail.user",
			doc:  "User name for the mail server, if it requires a login.",
			kind: shortText(&c.Mail.User),
		},
		{
			name: "mail.password_file",
			doc:  "File with the password of mail.user.",
			kind: fileName(&c.Mail.PasswordFile, secretFile),
		},
		{
			name: "mail.oauth_token_url",
			doc: "URL from which nodes get OAuth 2.0 tokens for mail.user, instead of using a password. " +
				"For Microsoft 365, it is https://login.microsoftonline.com/TENANT/oauth2/v2.0/token.",
			kind: httpsURL(&c.Mail.OAuthTokenURL),
		},
		{
			name: "mail.oauth_client_id",
			doc:  "Client id of the application that requests tokens from mail.oauth_token_url.",
			kind: shortText(&c.Mail.OAuthClientID),
		},
		{
			name: "mail.oauth_secret_file",
			doc:  "File with the client secret of the application in mail.oauth_client_id.",
			kind: fileName(&c.Mail.OAuthSecretFile, secretFile),
		},
		{
			name: "mail.oauth_scope", defaultText: "https://outlook.office365.com/.default",
			doc:  "Scope of the tokens requested from mail.oauth_token_url. The default is for Microsoft 365.",
			kind: scalar(&c.Mail.OAuthScope, parseShortText, shortTextAllowed),
		},
		{
			name: "mail.from",
			doc:  "Sender address of notifications, such as licet@example.com.",
			kind: scalar(&c.Mail.From, orEmpty(parseMailAddress),
				"an e-mail address without a display name, such as licet@example.com"),
		},
		{
			name: "mail.hello", perNode: true,
			doc: "Name that this node sends to the mail server in EHLO, such as node1.example.com. " +
				"If empty, the node uses the machine's fully qualified name, or its address in brackets.",
			kind: scalar(&c.Mail.Hello, orEmpty(parseMailHello),
				"a fully qualified domain name, such as node1.example.com, or an address in brackets, such as [192.0.2.1]"),
		},
		{
			name: "mail.ca",
			doc: "PEM file with the CAs that verify the certificates of the mail server and of mail.oauth_token_url. " +
				"If empty, the system's CAs are used.",
			kind: fileName(&c.Mail.CA, publicFile),
		},

		{
			name: "webhooks.ca",
			doc:  "PEM file with the CAs that verify the certificates of webhooks. If empty, the system's CAs are used.",
			kind: fileName(&c.Webhooks.CA, publicFile),
		},

		{
			name: "log.level", defaultText: "info", reloadable: true,
			doc:  "Lowest level of the messages that the node logs.",
			kind: choice(&c.Log.Level, "trace", "debug", "info", "warn", "error"),
		},
		{
			name: "log.format", defaultText: "text",
			doc:  "Format of the log: text is for people to read, and json writes one object per line.",
			kind: choice(&c.Log.Format, "text", "json"),
		},

		{
			name: "tracing.endpoint",
			doc: "URL of the OpenTelemetry collector (OTLP over HTTP). licet adds /v1/traces if the URL has no path. " +
				"To set headers and the collector's CA, use the environment variables OTEL_EXPORTER_OTLP_HEADERS and " +
				"OTEL_EXPORTER_OTLP_CERTIFICATE.",
			kind: scalar(&c.Tracing.Endpoint, orEmpty(parseCollectorURL),
				"an http:// or https:// URL with a host (not 0.0.0.0 or ::), and an optional port and path"),
		},
		{
			name: "tracing.ratio", defaultText: "1",
			doc: "Fraction of requests that licet traces. If a request has a traceparent header, the header decides " +
				"instead.",
			kind: scalar(&c.Tracing.Ratio, parseRatio, "a number from 0 to 1, such as 0.05"),
		},
	}
}
