import { csvOfUri, ignoring, withFolderFormat, withFormatParams } from "@mqb/dataset";
import { codecOfPath, EXTENSIONS, FORMAT_CONTROL_KEYS, formatExtension, isJsonLinesPath } from "@mqb/formats";
import {
  API_VERSION,
  defineConnector,
  definePlugin,
  type EndpointUri,
  type Plugin,
  percentDecode,
  type Side,
} from "@mqb/sdk";
import type { RawConfig } from "@mqb/sdk/commands";
import { check } from "./check.ts";
import { type Client, connect } from "./client.ts";
import { type Config, type ObjectStoreConfig, schema } from "./config.ts";
import { copy, traits, withOverwrite } from "./copy.ts";
import { deadLetterStore } from "./dead-letters.ts";
import { classify } from "./errors.ts";
import { constantPrefix, directoryOf, PROVIDERS, parseLocation } from "./location.ts";
import { sink } from "./sink.ts";
import { backlog, identity, probeSource, source } from "./source.ts";
import { store, storeOfOutput } from "./store.ts";

export type { ObjectStoreConfig };

/** The URI schemes that are spelled differently in `url`. */
const URL_SCHEMES: Readonly<Record<string, string>> = { "local-store": "file", gcs: "gs" };

declare module "@mqb/core/plugin" {
  interface EndpointConfigs {
    object_store: ObjectStoreConfig;
  }
}

/** The options that the extensions of a URI imply, as in `s3://lake/orders.csv.gz`. */
function optionsOfName(name: string, side: Side, uri: EndpointUri): RawConfig {
  const { params } = uri;
  const isExplicit = params.some(([key]) => /^(?:format|compression|delimiter|encryption|infer_format)\b/.test(key));
  if (side === "input" && !isExplicit && (name.endsWith("/") || !EXTENSIONS.has(formatExtension(name))))
    return { infer_format: true };

  const compression = codecOfPath(name);
  const options = params.some(([key]) => key === "format") ? undefined : EXTENSIONS.get(formatExtension(name));
  if (side === "output" && options) return withFolderFormat({ url: name }, uri, true);

  const csv = side === "input" && csvOfUri(options ?? {}, params, side);
  const lines = options && isJsonLinesPath(name) && { single_line_json: true };
  return { ...options, ...csv, ...lines, ...(compression && { compression }) };
}

/** The `object_store` endpoint, and checkpoint stores for `s3:`, `gs:` and `az:`. */
const plugin: Plugin = definePlugin({
  name: "@mqb/object-store",
  apiVersion: API_VERSION,
  controlMetadata: FORMAT_CONTROL_KEYS,
  ...defineConnector<Config, Client>({
    name: "object_store",
    aliases: ["objectstore", "s3"],
    description: "Objects in Amazon S3, Google Cloud Storage, Azure Blob Storage or a local directory",
    schema,
    check,
    uri: {
      schemes: ["local-store", ...PROVIDERS.keys()],
      rewrite: (uri, side) => withFormatParams(uri, side, /^\.[ct]sv$/.test(formatExtension(uri.body))),
      config: (uri, side) => {
        const { scheme, body } = uri;
        if (/^\/*$/.test(body)) return {};
        const isPath = scheme === "local-store" && !body.startsWith("//");
        const name = URL_SCHEMES[scheme] ?? scheme;
        return {
          ...optionsOfName(percentDecode(body), side, uri),
          url: isPath ? percentDecode(body) : `${name}:${body}`,
        };
      },
    },
    target: ({ url }) => url,
    client: {
      connect: (config, context) =>
        connect(parseLocation(config.url, context.baseDir), { ...config, local: context }, context),
      close: ({ bucket }) => bucket.close?.(),
    },
    classify,
    backlog,
    source,
    sink,
    commands: {
      identity,
      copy,
      traits,
      withOverwrite,
      examples: [
        { description: "Upload a file as one object", command: 'mqb copy orders.csv "$S3/orders.parquet"' },
        { description: "Add records to a folder", command: 'mqb copy orders.csv "$S3/archive/?format=jsonl"' },
        { description: "Download the objects of a pattern", command: 'mqb copy "$S3/archive/*.jsonl" archive.csv' },
      ],
      stateStore: storeOfOutput,
      deadLetterStore,
      async probe({ client, side, signal, target, baseDir }) {
        if (side === "input") return [await probeSource(client, baseDir, target, signal)];
        const { bucket, location } = client;
        const listing = bucket.list(directoryOf(constantPrefix(location.prefix)), undefined, signal);
        const objects = listing[Symbol.asyncIterator]();
        // A sink creates its local directory.
        const first = await objects.next().catch(ignoring("ENOENT"));
        await objects.return?.();
        return [
          { check: "exists", ok: true, detail: `${target} ${first?.done === false ? "has objects" : "is empty"}` },
        ];
      },
    },
  }),
  stores: Object.fromEntries(Array.from(PROVIDERS.keys(), (scheme) => [scheme, store])),
});
export default plugin;
