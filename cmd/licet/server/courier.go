package server

import (
	"crypto/x509"
	"fmt"

	"github.com/licet/licet/api"
	"github.com/licet/licet/config"
	"github.com/licet/licet/internal/input/text"
	"github.com/licet/licet/internal/notify"
)

// newNotificationSender creates the sender of this node's notifications. It doesn't connect to anything yet.
func newNotificationSender(c config.Config, version string) (*notify.Courier, error) {
	options := notify.Options{Encode: api.EncodeNotification, UserAgent: "licet/" + version}
	var err error
	if options.WebhookCAs, err = readCertPool("webhooks.ca", c.Webhooks.CA); err != nil {
		return nil, err
	}
	if c.Mail.Server == "" {
		return notify.New(options), nil
	}
	mail := &notify.Mail{
		Host:     c.Mail.Server.Host(),
		Port:     c.Mail.Server.Port(),
		Security: c.Mail.Security,
		User:     c.Mail.User,
		From:     c.Mail.From,
		Hello:    c.Mail.Hello,
	}
	if mail.RootCAs, err = readCertPool("mail.ca", c.Mail.CA); err != nil {
		return nil, err
	}
	if c.Mail.OAuthTokenURL != "" {
		mail.OAuth = &notify.OAuth{
			TokenURL: c.Mail.OAuthTokenURL,
			ClientID: c.Mail.OAuthClientID,
			Scope:    c.Mail.OAuthScope,
		}
		const minSecretBytes = 1
		mail.OAuth.Secret, err = ReadSecret("mail.oauth_secret_file", c.Mail.OAuthSecretFile, minSecretBytes)
		if err != nil {
			return nil, err
		}
	}
	if c.Mail.PasswordFile != "" {
		if mail.Password, err = readPassword("mail.password_file", c.Mail.PasswordFile); err != nil {
			return nil, err
		}
	}
	if err := mail.Check(); err != nil {
		return nil, fmt.Errorf("mail: %w", err)
	}
	options.Mail = mail
	return notify.New(options), nil
}

// readPassword reads a password file, and keeps trailing spaces, which may be part of the password. Errors name the
// setting.
func readPassword(setting, file string) (string, error) {
	saved, err := text.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("%s: %w", setting, err)
	}
	password := text.Password(saved)
	if password == "" {
		return "", fmt.Errorf("%s: the file is empty", setting)
	}
	return password, nil
}

// readCertPool reads CA certificates from a PEM file. It returns nil if file is empty. Errors name the setting.
func readCertPool(setting, file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	saved, err := text.ReadPEM(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", setting, err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(saved) {
		return nil, fmt.Errorf("%s: %s contains no PEM certificate", setting, file)
	}
	return pool, nil
}
