import { expect, it } from "vitest";
import { isSecretName, stripCredentials } from "../../src/util/secrets.ts";

const JWT = "eyJhbGciOiJIUzI1.eyJzdWIiOiIxMjM0.c2lnbmF0dXJl";

it.each([
  "authorization",
  "cookie2",
  "X-Gitlab-Token",
  "X-Forwarded-Access-Token",
  "CF-Access-Client-Secret",
  "X-Goog-IAP-JWT-Assertion",
  "X-Telegram-Bot-Api-Secret-Token",
  "X-Amzn-Oidc-Data",
  "X-RapidAPI-Key",
  "X-Acme-Hmac-Sha256",
  "Ocp-Apim-Subscription-Key",
  "aeg-sas-key",
  "X-Webhook-Key",
])("%s is a credential in a message and in a configuration", (name) => {
  expect(stripCredentials(name, "x")).toBeUndefined();
  expect(isSecretName(name)).toBe(true);
});

it.each([
  "Idempotency-Key",
  "X-Shopify-Hmac-Sha256",
  "key",
  "mqb.kafka.key",
  "partition_key",
  "nextPageToken",
  "x-ms-continuation-token",
  "x-ratelimit-remaining-tokens",
  "access-control-request-headers",
  "author",
])("%s is ordinary data", (name) => {
  expect(stripCredentials(name, "0123456789abcdef")).toBe("0123456789abcdef");
});

it.each([
  ["http_query", "a=1&token=x&sig=x&%74oken=x&key=01234567&code=01234567&b", "a=1&b"],
  ["http_query", "code=DE&key=42&%24skiptoken=x&q=a+b%20c&", "code=DE&key=42&%24skiptoken=x&q=a+b%20c&"],
  ["http_query", `state=${JWT}&next=%2Fa%3Ftoken%3Dx&a=1`, "a=1"],
  ["referer", "https://u:p@host/a?api_key=x&b=1#access_token=x&c=2", "https://u@host/a?b=1#c=2"],
  ["http_query", "user[api_key]=x&user%5Bpwd%5D=x&SAMLResponse=x&page[next_token]=2", "page[next_token]=2"],
  ["http_query", "key=order-1234&code=SKU%3A123456&pass=summer-2024", "key=order-1234&code=SKU%3A123456"],
  ["x-upstream", "Bearer abc", undefined],
  ["x-identity", JWT, undefined],
  ["x-session-id", "x", undefined],
])("%s: %s becomes %s", (key, value, expected) => {
  expect(stripCredentials(key, value)).toBe(expected);
});
