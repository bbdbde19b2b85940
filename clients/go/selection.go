package synod

import (
	"context"
	"encoding/base64"
	"errors"
	"net/http"
	"slices"
	"unicode/utf8"
)

// Selection makes the broker send only the records that have one of the keys or prefixes and meet the filter. Cursors pass the
// others. The zero value selects all records. A list that is empty but not nil is an error.
type Selection struct {
	// Keys are up to 100, and may hold any bytes.
	Keys []string
	// KeyPrefixes are up to 100, in UTF-8.
	KeyPrefixes []string
	// Filter has terms that a record must all meet, such as "total>100 -status:paid".
	Filter string
}

// selectionFields is a Selection as a frame names it.
type selectionFields struct {
	Keys        []string `json:"keys,omitempty"`
	KeysBase64  []string `json:"keysBase64,omitempty"`
	KeyPrefixes []string `json:"keyPrefixes,omitempty"`
	Filter      string   `json:"filter,omitempty"`
}

func keyFields(keys []string) (fields selectionFields) {
	for _, key := range keys {
		if utf8.ValidString(key) {
			fields.Keys = append(fields.Keys, key)
		} else {
			fields.KeysBase64 = append(fields.KeysBase64, base64.StdEncoding.EncodeToString([]byte(key)))
		}
	}
	return fields
}

func (s Selection) fields() (selectionFields, error) {
	fields := keyFields(s.Keys)
	fields.KeyPrefixes, fields.Filter = s.KeyPrefixes, s.Filter
	switch {
	// The broker would send every record.
	case s.Keys != nil && len(s.Keys) == 0, s.KeyPrefixes != nil && len(s.KeyPrefixes) == 0:
		return fields, errors.New("the list of keys or prefixes is empty: leave it nil to get all records")
	case slices.ContainsFunc(s.KeyPrefixes, func(prefix string) bool { return !utf8.ValidString(prefix) }):
		return fields, errors.New("a prefix of keys is not UTF-8")
	}
	return fields, nil
}

// MarshalJSON writes the form that frames have.
func (s Selection) MarshalJSON() ([]byte, error) {
	fields, err := s.fields()
	if err != nil {
		return nil, err
	}
	return encodeJSON(fields)
}

// addToQuery is a generated.RequestEditorFn.
func (s Selection) addToQuery(_ context.Context, request *http.Request) error {
	fields, err := s.fields()
	query := request.URL.Query()
	query["key"], query["keyBase64"], query["keyPrefix"] = fields.Keys, fields.KeysBase64, fields.KeyPrefixes
	if s.Filter != "" {
		query.Set("filter", s.Filter)
	}
	request.URL.RawQuery = query.Encode()
	return err
}
