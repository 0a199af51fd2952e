// Serves oauth2-mock-server on loopback with the certificate and key in the environment, and prints its URL.
// Three further paths control it: /rotate adds a key and returns a token of it, /hang makes requests
// for the keys wait, and /resume ends that.
import { createServer } from 'node:https';
import process from 'node:process';
import { OAuth2Issuer, OAuth2Service } from 'oauth2-mock-server';

const issuer = new OAuth2Issuer();
const service = new OAuth2Service(issuer);
await issuer.keys.generate('RS256');

let hanging = false;
const server = createServer({ cert: process.env.TLS_CERT, key: process.env.TLS_KEY }, async (req, res) => {
  if (req.url === '/rotate') {
    const { kid } = await issuer.keys.generate('ES256');
    const scopesOrTransform = (_, payload) => Object.assign(payload, { sub: 'alice', aud: 'orders', scope: 'read' });
    res.end(JSON.stringify({ access_token: await issuer.buildToken({ kid, scopesOrTransform }) }));
  } else if (req.url === '/hang' || req.url === '/resume') {
    hanging = req.url === '/hang';
    res.end('{}');
  } else if (!hanging) {
    service.requestHandler(req, res);
  }
});
server.listen(0, '127.0.0.1', () => {
  issuer.url = `https://127.0.0.1:${server.address().port}`;
  process.stdout.write(`${issuer.url}\n`);
});
process.stdin.on('end', () => process.exit()).resume(); // ends with the test, however that ends
