import { errors, type OpenContext, type Shared } from "@mqb/sdk";
import { readTls } from "@mqb/net";
import { addressText, listenAddress } from "../address.ts";
import { websocketErrors } from "../errors.ts";
import type { WebSocketSettings } from "../config.ts";
import { Listener } from "./listener.ts";

interface Held {
  readonly listener: Listener;
  /** What it was opened with; whoever shares it needs the same. */
  readonly settings: Readonly<Record<"tls" | "backlog", string>>;
}

/** The listener of an address, opened by whoever comes first. Throws a `config` error when it was opened otherwise. */
export async function shareListener(
  { url, tls, backlog }: WebSocketSettings,
  { share, clock, baseDir, path, route }: OpenContext,
): Promise<Shared<Listener>> {
  const address = listenAddress(url);
  if (address.plain && tls?.required) {
    const reason = "tls.required is set, and ws:// is not TLS";
    throw errors.INVALID_URL({ target: `the websocket listener "${url}"`, reason }, { hint: "write wss://" });
  }
  const text = addressText(address);
  const wanted = { ...tls, required: address.secure || tls?.required === true };
  const settings = { tls: JSON.stringify(Object.entries(wanted).sort()), backlog: String(backlog) };
  // Nobody can mean to share "any free port".
  const key = address.port === 0 ? `${text} of ${route} ${path}` : text;
  const held = await share<Held>(
    `websocket listener ${key}`,
    async () => {
      const place = { baseDir, path: `${path}.websocket.tls`, role: "listener" } as const;
      const { host, port } = address;
      const material = await readTls(wanted, place);
      return { listener: await Listener.open({ host, port, backlog, tls: material, clock }), settings };
    },
    ({ listener }) => listener.close(),
  );
  for (const field of ["tls", "backlog"] as const) {
    if (held.value.settings[field] === settings[field]) continue;
    await held.release();
    throw websocketErrors.LISTENER_DIFFERS({ address: text, field });
  }
  return { value: held.value.listener, release: () => held.release() };
}
