// The log lines of the benchmark: the same for the same seed, on every machine.
import { generator } from "./rows.mjs";

const METHODS = ["GET", "GET", "GET", "GET", "GET", "POST", "POST", "HEAD", "PUT"];
const STATUSES = [200, 200, 200, 200, 200, 200, 204, 301, 304, 304, 404, 500, 502];
const PATHS = ["/", "/static/app.css?v=", "/api/v1/orders/", "/products/caf%C3%A9?page=", "/search?q=blue+shoes&from="];
const REFERERS = ["-", "-", "https://example.com/", "https://www.example.org/search?q=shoes&client=firefox"];
const AGENTS = [
  "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36",
  "Mozilla/5.0 (iPhone; CPU iPhone OS 18_6 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Mobile/15E148",
  "Mozilla/5.0 (X11; Linux x86_64; rv:142.0) Gecko/20100101 Firefox/142.0",
  "curl/8.14.1",
];
const ESCAPED_AGENT = String.raw`Scanner \x22M\xC3\xBCller\x22/1.0`;
const HANDSHAKE = String.raw`\x16\x03\x01\x00\xEE\x01\x00\x00\xEA\x03\x03`;
const APPS = ["sshd", "CRON", "systemd", "postfix/smtpd"];
const MESSAGES = ["Accepted publickey for deploy", "Started Session of user root.", 'cannot open "état.db"', "done"];

/**
 * Endless requests, about five a second, each as a line of every format. One client in eight has IPv6, one user agent in
 * fifty has escapes, and one request in two hundred is a TLS handshake.
 * @param {number} seed
 * @returns {Generator<Record<"combined" | "syslog", () => string>, never>}
 */
export function* logLines(seed) {
  const next = generator(seed);
  const pick = (list) => list[next() % list.length];

  for (let milliseconds = Date.UTC(2026, 0, 1); ; milliseconds += next() % 400) {
    const time = new Date(milliseconds);
    const [, day, month, year, clock] = time.toUTCString().split(" ");
    const client =
      next() % 8 === 0 ? `2001:db8::${(next() % 65_536).toString(16)}` : `198.51.${next() % 256}.${next() % 256}`;
    const [method, path, status] = [pick(METHODS), pick(PATHS) + (next() % 100_000), pick(STATUSES)];

    yield {
      combined() {
        const user = next() % 20 === 0 ? "anna" : "-";
        const request = next() % 200 === 0 ? HANDSHAKE : `${method} ${path} HTTP/1.1`;
        const agent = next() % 50 === 0 ? ESCAPED_AGENT : pick(AGENTS);
        return `${client} - ${user} [${day}/${month}/${year}:${clock} +0100] "${request}" ${status} ${next() % 200_000} "${pick(REFERERS)}" "${agent}"`;
      },
      syslog() {
        const [app, pid, text] = [pick(APPS), next() % 32_768, `${pick(MESSAGES)} from ${client}`];
        return next() % 2 === 0
          ? `${month} ${day.replace(/^0/, " ")} ${clock} web1 ${app}[${pid}]: ${text}`
          : `<${next() % 192}>1 ${time.toISOString()} web1 ${app} ${pid} - [origin ip="${client}"] ${text}`;
      },
    };
  }
}
