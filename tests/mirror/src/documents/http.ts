export function serviceUrl(service: string): URL {
  const url = process.env[`MQB_TEST_${service.toUpperCase()}_URL`];
  if (!url) throw new Error(`${service} is not running; start it with scripts/services up ${service}`);
  return new URL(url);
}

/** Returns the body, or `undefined` for status 404. Credentials in `base` are sent as basic authentication. */
export async function request(base: URL, path: string, init: RequestInit = {}): Promise<string | undefined> {
  const basic = base.username ? { authorization: `Basic ${btoa(`${base.username}:${base.password}`)}` } : {};
  const response = await fetch(base.origin + path, { ...init, headers: { ...basic, ...init.headers } });
  const body = await response.text();
  if (response.status === 404) return undefined;
  if (!response.ok) throw new Error(`${path}: ${response.status} ${body}`);
  return body;
}
