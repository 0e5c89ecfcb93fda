package signed

import (
	"crypto/ed25519"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Patterns for the text that mail programs, word processors and web pages insert into a document.
// The letters and dots in such text must not be taken for part of the document.
var (
	// insertions matches HTML tags, HTML entities and JSON escapes for white space.
	insertions = regexp.MustCompile(`</?[A-Za-z][A-Za-z0-9]*(?:\s[^<>]*)?/?>|&#?[A-Za-z0-9]{1,8};|\\[nrt]`)
	// quotedByte matches a byte in quoted-printable encoding.
	quotedByte = regexp.MustCompile(`=[0-9A-F]{2}`)
	// doubledDot matches a leading dot that SMTP has doubled, also in a quoted line.
	doubledDot = regexp.MustCompile(`(?m)^[\s\x{a0}>|]*\.\.`)
	// kindPrefix matches the kind at the start of a document, and the dot after it.
	kindPrefix = regexp.MustCompile(`licet-[a-z]+-v[0-9]+\.`)
)

// encodedSignatureLen is the length of a signature in base64. It shows where a document ends.
var encodedSignatureLen = encoding.EncodedLen(ed25519.SignatureSize)

// maxListedDocuments is the maximum number of documents that an error lists.
const maxListedDocuments = 5

// Received extracts a document of one of the given kinds from text such as an e-mail. The document
// may be wrapped, quoted, indented or surrounded by other text. Received returns it on one line, as
// it was signed. It checks only the form, so the caller must still call a Verify function.
//
// If there is no document, Received returns the trimmed text for Verify to reject. It returns an
// error wrapping ErrMalformed if the document is damaged or there are several.
func Received(text string, kinds ...string) (string, error) {
	text = strings.TrimSpace(text)
	if isBare(text) {
		return text, nil
	}
	found, descriptions, damage := documentsIn(text, kinds)
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		if len(descriptions) > maxListedDocuments {
			descriptions = append(descriptions[:maxListedDocuments], "others")
		}
		return "", fmt.Errorf("%w: the text contains %d documents (%s); keep only the one that you need",
			ErrMalformed, len(found), strings.Join(descriptions, " and "))
	case damage != nil:
		return "", fmt.Errorf("%w: it was damaged in transit: %w; ask for it to be sent as a file", ErrMalformed, damage)
	}
	return text, nil
}

// ReceivedBeside is like Received, but for an optional document that accompanies another. It returns
// "" if text contains no document of that kind.
func ReceivedBeside(text, kind string) (string, error) {
	document, err := Received(text, kind)
	if err != nil || !strings.HasPrefix(document, kind+".") {
		return "", err
	}
	return document, nil
}

// ReceivedProof extracts the documents of a proof from text, in the form that VerifyProof expects. It
// returns "" if there are none. A proof is a chain of documents that accompanies another one, such as a license key,
// and links its signer to the vendor's key.
func ReceivedProof(text string) string {
	if isBare(strings.TrimSpace(text)) {
		return "" // the text is a single document, with nothing beside it
	}
	found, _, _ := documentsIn(text, []string{StatementKind, LimitedKind, BindingKind, SuccessorKind, ProofKind})
	return strings.Join(found, " ")
}

// documentsIn returns the documents of the given kinds in text, and a description of each. damage
// is the error for the last candidate that could not be read.
func documentsIn(text string, kinds []string) (found, descriptions []string, damage error) {
	for _, dashes := range dashReplacers(text) {
		stripped := stripTransitChanges(text, dashes)
		for _, match := range kindPrefix.FindAllStringIndex(stripped, -1) {
			start, end := match[0], match[1]
			kind := strings.TrimSuffix(stripped[start:end], ".")
			if !slices.Contains(kinds, kind) {
				continue
			}
			document, description, err := cutDocument(kind, stripped[start:])
			switch {
			case err != nil:
				damage = err
			case !slices.Contains(found, document):
				found = append(found, document)
				descriptions = append(descriptions, description)
			}
		}
		if len(found) > 0 {
			break // this way of replacing dashes works, so skip the others
		}
	}
	return found, descriptions, damage
}

// isBare reports whether text has only the characters of a document, so that there is nothing to
// strip.
func isBare(text string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool { return !isBase64URL(c) && c != '.' })
}

func isBase64URL(c rune) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '-' || c == '_'
}

// dashReplacers returns the possible ways to turn long dashes back into hyphens. Autocorrection makes a
// dash from either one hyphen or two.
func dashReplacers(text string) []*strings.Replacer {
	const enDash, emDash = "–", "—"
	if !strings.ContainsAny(text, enDash+emDash) {
		return []*strings.Replacer{strings.NewReplacer()}
	}
	return []*strings.Replacer{
		strings.NewReplacer(enDash, "-", emDash, "--"),
		strings.NewReplacer(enDash, "--", emDash, "--"),
		strings.NewReplacer(enDash, "-", emDash, "-"),
		strings.NewReplacer(enDash, "--", emDash, "-"),
	}
}

// stripTransitChanges undoes the changes made in transit, and removes every character that a document can't
// contain.
func stripTransitChanges(text string, dashes *strings.Replacer) string {
	text = quotedByte.ReplaceAllStringFunc(text, func(code string) string {
		b, _ := hex.DecodeString(code[1:]) // the pattern matches only valid hex
		return string(b)
	})
	text = insertions.ReplaceAllString(dashes.Replace(text), "\n")
	text = doubledDot.ReplaceAllString(text, ".")
	return strings.Map(func(c rune) rune {
		switch {
		case isBase64URL(c), c == '.':
			return c
		case c == '\u2010', c == '\u2011', c == '\u2212': // Unicode hyphens and the minus sign
			return '-'
		}
		return -1 // drops the character
	}, text)
}

// cutDocument returns the document at the start of text, and a description of it.
func cutDocument(kind, text string) (document, description string, err error) {
	parts := strings.SplitN(text, ".", 4) // kind, key id, payload, and the signature with any text after it
	if len(parts) < 4 || len(parts[3]) < encodedSignatureLen {
		return "", "", errors.New("its end is missing")
	}
	keyID := parts[1]
	payload := parts[2]
	signature := parts[3][:encodedSignatureLen]
	if raw, err := hex.DecodeString(keyID); err != nil || len(raw) != keyIDBytes {
		return "", "", errors.New("its second part is not a key id")
	}
	if len(payload) > MaxLength(kind) {
		return "", "", fmt.Errorf("it is longer than %d bytes", MaxLength(kind))
	}
	content, err := encoding.DecodeString(payload)
	if err != nil {
		return "", "", errors.New("characters are missing or were added")
	}
	if description, err = describeDocument(kind, content); err != nil {
		return "", "", errors.New("some characters were altered")
	}
	if _, err := encoding.DecodeString(signature); err != nil {
		return "", "", errors.New("its signature was altered")
	}
	return kind + "." + keyID + "." + payload + "." + signature, description, nil
}

// describeDocument describes a document for an error message, so that the reader can tell it from others of
// its kind. It returns an error if content is not a valid payload of that kind.
func describeDocument(kind string, content []byte) (string, error) {
	switch kind {
	case ContractKind, FullContractKind, TermsContractKind, MovesContractKind, ApplicationContractKind,
		SaleContractKind, CountedContractKind:
		c := new(Contract)
		err := decode(content, c.payload(kind))
		return fmt.Sprintf("revision %d of contract %s", c.Revision, c.ID), err
	case UsageKind, FullUsageKind, CountedUsageKind:
		u := new(Usage)
		err := decode(content, u)
		return fmt.Sprintf("the usage report for contract %s from %s", u.Contract, u.From.Format(time.RFC3339)), err
	case LicenseKeyKind:
		k := new(LicenseKey)
		err := decode(content, k)
		return fmt.Sprintf("revision %d of the license key of instance %d", k.Revision, k.Serial), err
	case BorrowKind:
		b := new(Borrow)
		err := decode(content, b)
		return fmt.Sprintf("the borrow token of lease %d", b.Lease), err
	case StatementKind:
		s := new(Statement)
		err := decode(content, s)
		return fmt.Sprintf("the key rotation record of %s", s.Issued.Format(time.RFC3339)), err
	case LimitedKind:
		s := &limitedStatement{Statement: new(Statement)}
		err := decode(content, s)
		return fmt.Sprintf("the key rotation record of %s", s.Issued.Format(time.RFC3339)), err
	case JoinTokenKind:
		j := new(JoinToken)
		err := decode(content, j)
		return fmt.Sprintf("the join token of node %s", j.Node), err
	case BindingKind:
		b := new(Binding)
		err := decode(content, b)
		return fmt.Sprintf("the binding of contract %s", b.Contract), err
	case SuccessorKind:
		return "a successor key document", decode(content, new(Successor))
	case GrantKind:
		return "a grant", decode(content, new(Grant))
	case ValidityKind:
		return "a validity document", decode(content, new(Validity))
	case LockKind:
		return "a lock", decode(content, new(Lock))
	case ProofKind:
		return "a proof", decode(content, new(Proof))
	}
	return "", fmt.Errorf("%w: its kind is %s", ErrMalformed, kind)
}
