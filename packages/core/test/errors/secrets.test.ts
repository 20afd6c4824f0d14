import { expect, it } from "vitest";
import { displayUrl, maskTokens } from "../../src/util/secrets.ts";
import { maskSecrets } from "../../src/errors/mask-secrets.ts";

it.each([
  ["https://api/users/${payload:user_id}.json", "https://api/users/${payload:user_id}.json"],
  ["https://api/${metadata:key | raw}/x", "https://api/${metadata:key | raw}/x"],
  ["https://api/x7Kq9mZp2Lw8Rt4v${payload:id}", "https://api/***"],
  ["https://api/${payload:id}:hunter2", "https://api/***"],
  ["https://api/${TOKEN:-hunter2}", "https://api/***"],
  ["https://user:pw@api.example:8443/v1/orders-2024-01?token=x", "https://api.example:8443/v1/orders-2024-01"],
  ["http://proxy/bot1234:abc/sendMessage", "http://proxy/***/sendMessage"],
  ["https://chat.example/hooks/x7Kq9mZp2Lw8", "https://chat.example/hooks/***"],
  ["https://ping.example/0198c0de-aaaa-7bbb-8ccc-0123456789ab/fail", "https://ping.example/***/fail"],
  ["https://hooks.slack.com/services/T0/B0/short", "https://hooks.slack.com/services/***"],
])("shows %s without anything that could be a token", (url, shown) => {
  expect(displayUrl(new URL(url))).toBe(shown);
});

it("keeps the text around a webhook URL, and a variable in it", () => {
  expect(maskTokens("https://hooks.slack.com/services/T/B/x: 503")).toBe("https://hooks.slack.com/services/***: 503");
  expect(maskTokens("https://api.telegram.org/bot${TOKEN}/send")).toBe("https://api.telegram.org/bot${TOKEN}/send");
});

it.each([
  ["db postgres://u:p@ss@h/x", "db postgres://***@h/x"],
  ["db postgres://u:***@ss@h/x", "db postgres://***@h/x"],
  ["sent Bearer abcdefgh", "sent Bearer ***"],
  ["host=h password='a b' /?api_key=k&page=2", "host=h password=*** /?api_key=***&page=2"],
  ['{"token": "a b","id":1}', '{"token": ***,"id":1}'],
])("masks the credentials in %s", (text, masked) => {
  expect(maskSecrets(text)).toBe(masked);
});

it("does not mask ordinary sentences, hints or masks", () => {
  const text = 'Basic authentication; column "token": too long; add password=${PW}; postgres://u:***@h/x?token=***: no';
  expect(maskSecrets(text)).toBe(text);
});
