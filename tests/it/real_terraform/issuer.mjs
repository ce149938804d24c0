// Runs `oidc-provider` on a free port, and prints its URL. It asks for no password: the header
// `X-User` names the user, and only `ada`, the default, is in the group `platform`.
//
// The client `terraform-cli` logs in directly. Its first token lasts one second, and each of its
// refresh tokens works once.

import { once } from "node:events";
import { createServer } from "node:http";

const [packageDir, clientSecret] = process.argv.slice(2);
const { default: Provider } = await import(`${packageDir}/lib/index.js`);

const server = createServer().listen(0, "127.0.0.1");
await once(server, "listening");
const url = `http://127.0.0.1:${server.address().port}`;

const callback = "https://127.0.0.1/-/login/callback";
const cliCallback = "http://localhost/login";
const provider = new Provider(url, {
  clients: [
    { client_id: "registry", client_secret: clientSecret, redirect_uris: [callback] },
    {
      client_id: "terraform-cli",
      token_endpoint_auth_method: "none",
      grant_types: ["authorization_code", "refresh_token"],
      redirect_uris: [cliCallback],
    },
  ],
  clockTolerance: 0,
  issueRefreshToken: (_context, client) => client.grantTypeAllowed("refresh_token"),
  ttl: {
    AccessToken: (_context, token) =>
      token.clientId === "terraform-cli" && token.gty === "authorization_code" ? 1 : 3600,
  },
  claims: { email: ["email", "email_verified"], groups: ["groups"] },
  features: { devInteractions: { enabled: false } },
  pkce: { required: () => true },
  findAccount: (_context, name) => ({
    accountId: name,
    claims: () => ({
      sub: name,
      email: `${name}@example.test`,
      email_verified: true,
      groups: [name === "ada" ? "platform" : "sales"],
    }),
  }),
});

// The registry and the login start later, so their ports are unknown.
provider.Client.prototype.redirectUriAllowed = (uri) =>
  [callback, cliCallback].includes(uri.replace(/:\d+/, ""));

async function signIn(request, response) {
  const { params } = await provider.interactionDetails(request, response);
  const accountId = request.headers["x-user"] ?? "ada";

  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);

  const result = { login: { accountId }, consent: { grantId: await grant.save() } };
  await provider.interactionFinished(request, response, result);
}

const endpoints = provider.callback();
server.on("request", (request, response) => {
  const respond = request.url.startsWith("/interaction/") ? signIn : endpoints;
  respond(request, response);
});
console.error(url);
