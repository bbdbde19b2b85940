package synod

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"synod.dev/client/generated"
)

// WithAPIKey authenticates with an API key, or with a token that is not renewed. An empty key means no credentials.
func WithAPIKey(key string) Option {
	return func(client *Client) {
		if key != "" {
			client.access.current.Store(&credential{text: key})
		}
	}
}

// WithToken authenticates with tokens. The client calls the function before the first request, when an open connection
// is about to expire, and after token-expired, unauthenticated or forbidden. It treats an error of the function like an
// unreachable broker.
func WithToken(token func(context.Context) (string, error)) Option {
	return func(client *Client) { client.access.ask = token }
}

// WithCAFile trusts the certificate of a private CA (PEM) instead of the public CAs. An empty path changes nothing.
func WithCAFile(path string) Option {
	return func(client *Client) { client.access.caFile = path }
}

// WithCertificate authenticates with a client certificate, followed by its intermediate CAs, and its private key (both PEM).
// Two empty paths change nothing.
func WithCertificate(certFile, keyFile string) Option {
	return func(client *Client) { client.access.certFile, client.access.keyFile = certFile, keyFile }
}

// TokenSpec is all optional.
type TokenSpec struct {
	// Grants is a subset of the API key's grants, such as "read:orders". Nil means all of them.
	Grants []string
	// Subject names the token's user in the audit log.
	Subject string
	// Limits are those of Subject at each broker. An omitted one is a quarter of the API key's.
	Limits *generated.TokenLimits
	// ExpiresIn is one hour if zero.
	ExpiresIn time.Duration
}

// Token is a short-lived credential, with the time at which it expires.
type Token = generated.Token

// CreateToken creates a token from the client's API key.
func (c *Client) CreateToken(ctx context.Context, spec TokenSpec) (Token, error) {
	body := generated.TokenSpec{Subject: given(spec.Subject), Limits: spec.Limits}
	if spec.Grants != nil {
		body.Grants = &spec.Grants
	}
	if lifetimeMs := spec.ExpiresIn.Milliseconds(); spec.ExpiresIn != 0 {
		body.ExpiresInMs = &lifetimeMs
	}
	response, err := c.api.CreateToken(ctx, body)
	var token Token
	err = decode(response, err, &token)
	return token, err
}

// access holds the credentials that all calls and sockets of a client share.
type access struct {
	credentials
	caFile, certFile, keyFile string
}

func newAccess() *access {
	return &access{credentials: credentials{asking: make(chan struct{}, 1)}}
}

// secure validates the options, and returns a copy of the HTTP client that applies them.
func (a *access) secure(given *http.Client) (*http.Client, error) {
	secured := *given
	key := a.current.Load()
	if key != nil && a.ask != nil {
		return nil, errors.New("use either WithAPIKey or WithToken, not both")
	}
	if key != nil {
		if err := a.set(key.text, 0); err != nil {
			return nil, err
		}
	}
	if key != nil || a.ask != nil || a.certFile != "" {
		// net/http would pass the credentials on to other ports, to subdomains and to plain HTTP.
		secured.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	if a.caFile == "" && a.certFile == "" && a.keyFile == "" {
		return &secured, nil
	}
	transport, isPlain := cmp.Or(given.Transport, http.DefaultTransport).(*http.Transport)
	if !isPlain {
		return nil, errors.New("WithCAFile and WithCertificate need an *http.Transport: set up TLS in your own transport instead")
	}
	transport = transport.Clone()
	transport.TLSClientConfig = cmp.Or(transport.TLSClientConfig, &tls.Config{})
	secured.Transport = transport
	return &secured, errors.Join(a.trust(transport.TLSClientConfig), a.identify(transport.TLSClientConfig))
}

func (a *access) trust(config *tls.Config) error {
	if a.caFile == "" {
		return nil
	}
	certificates, err := os.ReadFile(a.caFile)
	if err != nil {
		return err
	}
	config.RootCAs = x509.NewCertPool()
	if !config.RootCAs.AppendCertsFromPEM(certificates) {
		return fmt.Errorf("%s holds no certificate in PEM format", a.caFile)
	}
	return nil
}

func (a *access) identify(config *tls.Config) error {
	if (a.certFile == "") != (a.keyFile == "") {
		return errors.New("WithCertificate needs both a certificate and its private key")
	}
	if a.certFile == "" {
		return nil
	}
	certificate, err := tls.LoadX509KeyPair(a.certFile, a.keyFile)
	if err != nil {
		return fmt.Errorf("cannot use the certificate %s with the private key %s: %w", a.certFile, a.keyFile, err)
	}
	config.Certificates = []tls.Certificate{certificate}
	return nil
}
