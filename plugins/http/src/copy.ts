import type { Side } from "@mqb/sdk";
import type { CopyDefinition, EndpointTraits, RawConfig } from "@mqb/sdk/commands";
import type { HttpConfig } from "./config.ts";
import { bodyFormatOf } from "./sink/body.ts";
import { TRANSPORT_HEADERS } from "./wire/headers.ts";

const DECODES_FORMS = "; a form becomes JSON for the steps, unless you set decode_forms=false";

const DISCARDS_RESPONSES =
  "the responses are discarded; to save them, copy to 'request:?to=URL%3Fmethod=GET&forward_to=responses.jsonl'";

/** An empty list leaves only the content and trace headers, and the metadata that the route sets. */
const OWN_HEADERS = { forward_headers: [] };

/** Many servers and APIs limit a client to 100 concurrent requests. */
const ADAPTIVE_CONCURRENCY = 100;

export function traits(written: RawConfig, side: Side): EndpointTraits {
  if (side === "input") return { replies: true };

  // An output with a path sends every message with its own method, so a probe would become an empty POST.
  const isProxy = written["allow_override"] === true || /^[^/]*\/\/[^/?]*\/?$/.test(String(written["url"]));
  return { content: "documents", replies: isProxy };
}

export const copy: CopyDefinition = {
  source(written, { peer, steps }) {
    const defaults = written["method"] == null && !peer.replies && { ignore_probes: true };
    const forms = !written["receive_streamable"] && (steps.readsFields || storesJson(peer)) && { decode_forms: true };
    // A target that stores headers would otherwise get `host` and `content-length` with every message.
    const transport = written["forward_headers"] == null && {
      transport_headers: TRANSPORT_HEADERS.filter((name) => steps.mayReadMetadata(name)),
    };
    const config = { ...defaults, ...forms, ...transport, ...written };
    const {
      url,
      path = "",
      method,
      ignore_probes: ignoresProbes,
    } = config as Readonly<Record<string, string | undefined>>;
    const request = method ? `${method} request` : `request${ignoresProbes ? " except GET, HEAD and OPTIONS" : ""}`;
    const isUnexpected = forms && written["decode_forms"] == null && !storesJson(peer);
    return {
      config,
      starts: "the next request",
      ends: "one second without a request",
      effect: false,
      notice: `listening on ${url}${path}: each ${request} is passed on${isUnexpected ? DECODES_FORMS : ""}`,
    };
  },
  target(written, { drain, peer, sameType, nesting, isSourceStored }) {
    // A proxy keeps the body of each request. A target whose URL comes from the payload is not one, even after a listener.
    const isProxy = sameType !== undefined && !String(written["url"]).includes("${payload:");
    const isGet = !isProxy && written["allow_override"] !== true && hasNoBody(written["method"]);
    // The caller of a listener waits for the response, and retries by itself.
    const hasCaller = sameType !== undefined || (peer.replies && !drain);
    const isResponseUsed = nesting === "part";
    const format = !hasCaller && formatOfType(written["custom_headers"]);
    const relaysRequests = sameType !== undefined && traits(written, "output").replies;
    const defaults = {
      ...(!relaysRequests && OWN_HEADERS),
      ...(isGet && { body: "" }),
      ...(format && !/^\s*[^{[\s]/.test(String(written["body"] ?? "")) && { body_format: format }),
      ...(!hasCaller && !isResponseUsed && responseCheck(written)),
    };
    const config = { ...defaults, ...written };
    const notice = isGet && isSourceStored && !isResponseUsed ? DISCARDS_RESPONSES : batchSizeNotice(written);
    return {
      config: { ...(!hasCaller && concurrencyDefaults(config)), ...config },
      ...(notice && { notice }),
    };
  },
  lookup(written, { overrides }) {
    const method = Object(overrides?.metadata)["http_method"] ?? written["method"];
    const body = hasNoBody(method) && overrides?.payload == null && { body: "" };
    return { config: { ...OWN_HEADERS, ...body, ...written } };
  },
  deadLetter: (written, { nesting }) => ({
    config: { ...OWN_HEADERS, ...(nesting !== "part" && responseCheck(written)), ...written },
  }),
};

/** Whether the method is GET or HEAD. Many servers reject a body with those, and others would get fields not meant for them. */
function hasNoBody(method: unknown): boolean {
  return /^(?:get|head)$/i.test(String(method));
}

/** Allows more requests in flight, but only one write for each key. Neither suits requests that have several messages. */
function concurrencyDefaults(config: RawConfig): RawConfig {
  if ((bodyFormatOf(config as Partial<HttpConfig>) ?? "form") !== "form") return {};

  // A server signals its limit with a failure, which the route must retry instead of passing it on.
  const mayAdapt = config["batch_concurrency"] == null && config["pass_through_status"] !== true;
  return {
    ...(mayAdapt && { adaptive_concurrency: ADAPTIVE_CONCURRENCY }),
    ...(!hasNoBody(config["method"]) && { order_by_key: true }),
  };
}

function responseCheck(written: RawConfig): RawConfig {
  return written["pass_through_status"] === true ? {} : { check_response: true };
}

function batchSizeNotice({ url, batch_size: batchSize }: RawConfig): string | undefined {
  if (batchSize != null || !/[?&]batch_size=/.test(String(url))) return undefined;
  return "batch_size is sent to the server as a query parameter; to send several rows in each request, write it at the end, as #batch_size=…";
}

function formatOfType(headers: unknown): "form" | "ndjson" | undefined {
  const [, type = ""] = Object.entries(headers ?? {}).find(([name]) => name.toLowerCase() === "content-type") ?? [];
  if (/x-www-form-urlencoded/i.test(String(type))) return "form";
  return /ndjson|jsonl/i.test(String(type)) ? "ndjson" : undefined;
}

function storesJson({ content, storage }: EndpointTraits): boolean {
  if (content === "documents") return storage === "files";
  return content === "records" || content === "lines" || storage === "database";
}
