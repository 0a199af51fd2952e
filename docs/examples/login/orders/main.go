// Command orders is an example API behind a gateway. It trusts no header: it verifies the JWT that the
// gateway passes on with the issuer's published keys, and needs no token of Signet for that.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/verify"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:9000", "address to listen on")
	issuer := flag.String("issuer", "http://127.0.0.1:8200/issuers/acme", "URL of the issuer")
	flag.Parse()

	// The gateway has checked the DPoP proof, which was made for the opaque token and not for this JWT.
	verifier, err := verify.New(*issuer, verify.Audience("api://orders"), verify.BehindGateway("X-Signet-Token"))
	if err != nil {
		log.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /api/orders", verifier.Require("orders:read")(http.HandlerFunc(listOrders)))
	web := &http.Server{Addr: *listen, Handler: mux, ReadTimeout: 30 * time.Second}
	log.Fatal(web.ListenAndServe())
}

func listOrders(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = fmt.Fprintf(w, "Orders of %s\n\n1001  Teapot\n1002  Two cups\n", verify.FromContext(r.Context()).Subject)
}
