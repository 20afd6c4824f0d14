import { connect } from "node:net";

/**
 * Returns the reason to skip the tests of a server, or undefined, for `describe.skipIf`. Throws instead if the
 * comma-separated MQB_TEST_REQUIRE, which CI sets, names the server.
 * @param check resolves with undefined if the server is usable, otherwise with the reason
 */
export async function requireService(
  name: string,
  check: () => Promise<string | undefined>,
  env: Readonly<Record<string, string | undefined>> = process.env,
): Promise<string | undefined> {
  const reason = await check();
  if (reason === undefined) return undefined;
  const required = (env["MQB_TEST_REQUIRE"] ?? "").split(",").map((word) => word.trim());
  const remedy = `scripts/services install ${name} && scripts/services up ${name}`;
  if (required.includes(name)) throw new Error(`MQB_TEST_REQUIRE names ${name}, but ${reason}. Try: ${remedy}`);
  console.warn(`skipping the tests of ${name}: ${reason}. To run them: ${remedy}`);
  return reason;
}

/** For `requireService`: something accepts connections at the URL within a minute. */
export function reachable(url: string): () => Promise<string | undefined> {
  const { hostname, port, host } = new URL(url);
  return () =>
    new Promise((resolve) => {
      const socket = connect({ host: hostname.replace(/^\[|\]$/g, ""), port: Number(port) });
      const settle = (reason: string | undefined) => {
        socket.destroy();
        resolve(reason);
      };
      socket.setTimeout(60_000, () => settle(`${host} does not respond`));
      socket.on("error", (cause) => settle(`cannot connect to ${host} (${cause.message})`));
      socket.on("connect", () => settle(undefined));
    });
}
