/** The headers that `webhook_signature` of the HTTP endpoint knows. */
const WEBHOOK_SIGNATURES: ReadonlySet<string> = new Set([
  "linear-signature",
  "stripe-signature",
  "typeform-signature",
  "webhook-signature",
  "x-gitea-signature",
  "x-hub-signature",
  "x-hub-signature-256",
  "x-shopify-hmac-sha256",
  "x-signature",
  "x-slack-signature",
  "x-wc-webhook-signature",
]);

/** Whether a header has the signature of a request's body. It is no credential: it reveals no secret, and fits no other body. */
export function isWebhookSignature(name: string): boolean {
  return WEBHOOK_SIGNATURES.has(name.toLowerCase());
}
