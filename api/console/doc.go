// Package console serves the web console at /ui: three documents and their scripts and styles, embedded
// in the binary. The files in static/ are served as they are written; there is no build step.
//
// It reads no state and knows no caller, so it works on a sealed node. The pages get their data from
// the API below /v1, like any other client.
//
// Its invariant is that the JWT debugger and the receipt check cannot send a request, which their
// Content-Security-Policy makes the browser enforce.
//
// Start reading at DESIGN.md, and then static/app.js.
package console
