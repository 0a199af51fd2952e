// Command login is an example login server for a Signet issuer. It serves the authorization endpoint of
// OAuth and OpenID Connect, and an account page. Signet keeps the grants and issues the tokens.
//
// It finds Signet through SIGNET_ADDR and SIGNET_TOKEN. That token can log anybody in.
//
// Before real use, replace the parts marked REPLACE, and serve it over HTTPS on a host of its own.
package main

import (
	"context"
	"flag"
	"log"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

type server struct {
	jwt        client.JWT
	issuer     wire.IssuerData
	profile    string
	passwords  map[string]string // user name → password
	logoutURIs []string          // the clients' pages that a logout may redirect to

	mu       sync.Mutex
	sessions map[string]session // cookie value → session. REPLACE with a store that all instances share.
}

func main() {
	listen := flag.String("listen", "127.0.0.1:8001", "address to listen on")
	issuer := flag.String("issuer", "acme", "name of the issuer in Signet")
	profile := flag.String("profile", "access", "profile of the access tokens")
	users := flag.String("users", "users.txt", "file with one name:password per line")
	logoutURIs := flag.String("post-logout-uris", "", "space-separated `URLs` that a logout may redirect to")
	flag.Parse()

	signet, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	s := &server{jwt: signet.JWT(), profile: *profile, logoutURIs: strings.Fields(*logoutURIs), sessions: map[string]session{}}
	if s.issuer, err = s.jwt.ReadIssuer(context.Background(), *issuer); err != nil {
		log.Fatal(err)
	}
	if s.passwords, err = readUsers(*users); err != nil {
		log.Fatal(err)
	}

	mux := http.NewServeMux()
	mux.HandleFunc("GET /authorize", s.authorize)
	mux.HandleFunc("POST /authorize", s.authorize)
	mux.HandleFunc("GET /account", s.account)
	mux.HandleFunc("POST /account", s.account)
	mux.HandleFunc("GET /end-session", s.endSession)
	mux.HandleFunc("POST /logout", s.logout)
	mux.HandleFunc("GET /style.css", serveStyle)
	web := &http.Server{Addr: *listen, Handler: http.MaxBytesHandler(protect(mux), 16<<10), ReadTimeout: 30 * time.Second}
	log.Fatal(web.ListenAndServe())
}

// protect refuses POST requests from other origins (CSRF), and forbids framing, scripts and caching.
// GET requests are not checked, so they must do nothing that needs the user's decision.
func protect(next http.Handler) http.Handler {
	next = http.NewCrossOriginProtection().Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		// No form-action: browsers would apply it to the redirect to the client, too.
		h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; base-uri 'none'; frame-ancestors 'none'")
		h.Set("X-Frame-Options", "DENY")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		// A client may post its request (OpenID Connect Core 1.0, section 3.1.2.1). It continues as a GET.
		at := r.URL.RequestURI()
		if r.Method == http.MethodPost && (at == "/authorize" || at == "/end-session") && r.ParseForm() == nil {
			http.Redirect(w, r, at+"?"+r.PostForm.Encode(), http.StatusSeeOther)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// account lists the user's grants, and withdraws one.
func (s *server) account(w http.ResponseWriter, r *http.Request) {
	user, ok := s.authenticate(w, r)
	if !ok {
		return
	}
	grants, err := s.jwt.Grants(r.Context(), s.issuer.Name, user.subject())
	if err != nil {
		unavailable(w, err)
		return
	}
	if r.Method != http.MethodPost {
		render(w, http.StatusOK, "account", page{"User": user.user, "Grants": grants})
		return
	}
	for _, g := range grants {
		if g.ClientID != r.PostFormValue("withdraw") {
			continue
		}
		// When this returns, every node refuses the grant's refresh and access tokens.
		if _, err := s.jwt.RevokeGrant(r.Context(), s.issuer.Name, user.subject(), g.ClientID); err != nil {
			unavailable(w, err)
			return
		}
	}
	http.Redirect(w, r, "/account", http.StatusSeeOther)
}
