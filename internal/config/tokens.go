package config

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"unicode"
)

// Token is an entry in the tokens file. It holds the name, hash and groups of a static token, but not the
// token itself.
type Token struct {
	Name   string
	Hash   [sha256.Size]byte
	Groups []string
}

// tokenPrefix makes etcd-monitor's tokens recognisable, in particular to secret scanners.
const tokenPrefix = "etcdmon_"

// NewToken creates a token and its line for the tokens file. A token has 130 random bits, so
// it cannot be guessed and a fast hash is sufficient.
func NewToken(name string, groups []string) (token Secret, line string, err error) {
	text := tokenPrefix + rand.Text()
	sum := sha256.Sum256([]byte(text))
	line = name + " " + hex.EncodeToString(sum[:])
	if len(groups) > 0 {
		line += " " + strings.Join(groups, ",")
	}
	parsed, err := ParseTokens([]byte(line))
	if err == nil && len(parsed) != 1 {
		err = errors.New("the token name must not start with # or contain line breaks")
	}
	if err != nil {
		return "", "", err
	}
	return Secret(text), line, nil
}

// ParseTokens parses a tokens file. A single invalid line makes the whole file invalid.
func ParseTokens(data []byte) ([]Token, error) {
	var list []Token
	seen := map[string]bool{}
	n := 0
	for line := range strings.Lines(string(data)) {
		n++
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		t, err := parseToken(fields)
		if err == nil && seen[t.Name] {
			err = errors.New("duplicate token name")
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n, err)
		}
		seen[t.Name] = true
		list = append(list, t)
	}
	return list, nil
}

// parseToken parses a line. Its errors do not quote the line, as it may contain a token by
// mistake.
func parseToken(fields []string) (Token, error) {
	t := Token{Name: fields[0]}
	if len(fields) < 2 || len(fields) > 3 {
		return t, errors.New("expected a name, a hash and optionally a comma-separated list of groups")
	}
	if strings.HasPrefix(t.Name, tokenPrefix) {
		return t, errors.New("the line begins with a plain-text token: replace it with the line that `etcd-monitor token` prints")
	}
	if len(t.Name) > 128 || strings.ContainsFunc(t.Name, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return t, errors.New("the name must consist of 1 to 128 printable characters")
	}

	hash, err := hex.DecodeString(fields[1])
	if err != nil || len(hash) != len(t.Hash) {
		return t, errors.New("the hash is not a hexadecimal SHA-256 hash")
	}
	copy(t.Hash[:], hash)

	if len(fields) == 3 {
		for group := range strings.SplitSeq(fields[2], ",") {
			if group == "" || strings.ContainsFunc(group, func(r rune) bool { return !unicode.IsPrint(r) }) {
				return t, errors.New("invalid group name")
			}
			t.Groups = append(t.Groups, group)
		}
	}
	return t, nil
}
