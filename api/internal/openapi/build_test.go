package openapi

import (
	"reflect"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

type selfEncoded struct{}

func (selfEncoded) MarshalJSON() ([]byte, error) { return []byte("1"), nil }

type undescribed struct {
	Size int `json:"size"`
}

// Keys has the same name as wire.Keys.
type Keys struct{}

func TestBuildReportsWhatItCannotDescribe(t *testing.T) {
	t.Parallel()
	get := func(path string, responses ...rest.Response) *rest.Route {
		return &rest.Route{Methods: "GET", Path: path, Summary: "Read it.", Handler: rest.Direct(nil, responses...)}
	}
	badQuery := get("sys/a")
	badQuery.Handler.Query = reflect.TypeFor[struct {
		Size rest.Param `json:"size" type:"float"`
	}]()
	badRequired := &rest.Route{Methods: "POST", Path: "sys/a"}
	badRequired.Handler = rest.Direct(nil).WithBody("", reflect.TypeFor[wire.TokenRequest]()).Requiring("color")
	keys := rest.ResponseOf[wire.Keys]()
	for want, routes := range map[string][]*rest.Route{
		"selfEncoded has the method MarshalJSON": {get("sys/a", rest.ResponseOf[[]selfEncoded]())},
		`"size" of openapi.undescribed has no`:   {get("sys/a", rest.ResponseOf[undescribed]())},
		"chan int has no JSON form":              {get("sys/a", rest.ResponseOf[chan int]())},
		"both have the schema name Keys":         {get("sys/a", rest.ResponseOf[Keys](), rest.ResponseOf[wire.Keys]())},
		`requires the field "color"`:             {badRequired},
		"tells them apart":                       {get("sys/a", keys, keys)},
		"the variable color":                     {get("sys/a/{color}")},
		`the unknown type "float"`:               {badQuery},
		"two routes are GET /v1/sys/a":           {get("sys/a"), {Methods: "LIST", Path: "sys/a"}},
		"the operation ID sysABRead":             {get("sys/a-b"), get("sys/a/b")},
	} {
		if _, err := Build([]rest.Area{rest.NewArea("jwt", routes)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	if _, err := Build([]rest.Area{{Name: "new"}}); err == nil {
		t.Error("an area without a title was accepted")
	}
}
