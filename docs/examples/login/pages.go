package main

import (
	"cmp"
	"html/template"
	"io"
	"log"
	"net/http"
	"slices"
	"strings"
)

func unavailable(w http.ResponseWriter, err error) {
	log.Print(err)
	render(w, http.StatusServiceUnavailable, "error", "The service is unavailable. Please try again.")
}

type page map[string]any

// render writes a page. html/template escapes every value for its place.
func render(w http.ResponseWriter, status int, name string, data any) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	if err := pages.ExecuteTemplate(w, name, data); err != nil {
		log.Print(err)
	}
}

func describe(scope string) (texts []string) {
	for _, name := range slices.Compact(slices.Sorted(strings.FieldsSeq(scope))) {
		texts = append(texts, cmp.Or(scopes[name], name))
	}
	return texts
}

var pages = template.Must(template.New("").Funcs(template.FuncMap{"describe": describe}).Parse(`
{{define "top"}}<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{{.}}</title>
<link rel="stylesheet" href="/style.css">
<h1>{{.}}</h1>
{{end}}

{{define "scope"}}<ul>{{range describe .}}<li>{{.}}</li>{{end}}</ul>{{end}}

{{define "error"}}{{template "top" "Cannot continue"}}<p role="alert">{{.}}</p>{{end}}

{{define "login"}}{{template "top" "Log in to Acme"}}
{{if .Failed}}<p role="alert">The name or the password is wrong.</p>{{end}}
<form method="post">
  <label>Name <input name="username" value="{{.Name}}" autocomplete="username" required autofocus></label>
  <label>Password <input name="password" type="password" autocomplete="current-password" required></label>
  <button class="primary">Log in</button>
</form>
{{end}}

{{define "consent"}}{{template "top" "Allow access?"}}
<p>You are logged in as <b>{{.User}}</b>. The application <b>{{.Client}}</b> asks to:</p>
{{template "scope" .Scope}}
<p>You can withdraw this at any time in <a href="/account">your account</a>.</p>
<form method="post">
  <button name="decision" value="allow" class="primary">Allow</button>
  <button name="decision" value="deny">Deny</button>
</form>
{{end}}

{{define "logout"}}{{template "top" "Log out of Acme?"}}
<p>This also logs you out of the applications that you used in this browser.</p>
<form method="post" action="/logout">
  <input type="hidden" name="post_logout_redirect_uri" value="{{.URI}}">
  <input type="hidden" name="state" value="{{.State}}">
  <button class="primary">Log out</button> <a href="/account">Stay logged in</a>
</form>
{{end}}

{{define "account"}}{{template "top" "Your account"}}
<p>You are logged in as <b>{{.User}}</b>.</p>
{{range .Grants}}<section>
  <b>{{.ClientID}}</b> <small>last used {{.Used.Format "2 Jan 2006, 15:04 MST"}}</small>
  {{template "scope" .Scope}}
  <form method="post"><button name="withdraw" value="{{.ClientID}}">Withdraw access</button></form>
</section>
{{else}}<p>No application has access.</p>{{end}}
<form method="post" action="/logout"><button>Log out</button></form>
{{end}}`))

func serveStyle(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/css")
	_, _ = io.WriteString(w, `
html { background: #f1f3f6; color: #1c2330; font: 16px/1.5 system-ui, sans-serif; padding: 0 1rem }
body { max-width: 24rem; margin: 3rem auto; padding: 2rem; background: #fff; border-radius: 12px; box-shadow: 0 1px 4px #0002 }
h1 { margin: 0 0 1rem; font-size: 1.4rem }
label, section { display: block; margin-bottom: 1rem }
input, button, section { box-sizing: border-box; padding: .5rem 1rem; border: 1px solid #b6bdc9; border-radius: 6px; background: #fff; font: inherit }
input { width: 100% }
button { cursor: pointer }
section { padding: 1rem }
small { display: block; color: #566072 }
.primary { border-color: #2456c9; background: #2456c9; color: #fff }
[role=alert] { color: #b3261e }
`)
}
