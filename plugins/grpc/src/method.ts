import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import {
  type DescMethod,
  decodeDescriptorSet,
  type FileDescriptorProto,
  type FileRegistry,
  JsonCodec,
  linkFiles,
  loadFiles,
  parseProto,
} from "@mqb/protobuf";
import { type ClientContext, describeError, errors } from "@mqb/sdk";
import type { ProbeContext } from "@mqb/sdk/commands";
import { decodeText } from "@mqb/sdk/unstable";
import { Channel, callMetadata } from "./client.ts";
import { type Config, hasLocalDescriptor, requestTimeoutMs } from "./config.ts";
import { requestFiles } from "./reflection.ts";

/** The method of an endpoint in dynamic mode. */
export interface Method {
  readonly path: string;
  readonly service: string;
  readonly name: string;
  readonly streams: boolean;
  readonly request: JsonCodec;
  readonly response: JsonCodec;
  readonly registry: FileRegistry;
}

type Context = ProbeContext & ClientContext<Config, unknown>;

/** @throws A `config` error if the descriptors are invalid, or the endpoint does not support the type of the method. */
export async function loadMethod(context: Context): Promise<Method> {
  const { config, client, target } = context;
  const service = config.service_name!.replace(/^\./, "");
  const invalid = (reason: string) => errors.INVALID_CONFIG({ target, reason });
  let files: FileDescriptorProto[] | undefined;
  if (!hasLocalDescriptor(config) && client instanceof Channel) {
    const options = {
      metadata: callMetadata(config, target),
      timeoutMs: requestTimeoutMs(config),
      signal: context.signal,
    };
    await client.connect(context.signal);
    files = await requestFiles(client, service, options, target);
  }
  let registry: FileRegistry;
  try {
    registry = linkFiles(files ?? (await readFiles(config, context.baseDir)));
  } catch (error) {
    const source = config.descriptor_set_path ?? config.proto_path ?? "the descriptors";
    throw invalid(`cannot load ${source}: ${describeError(error)}`);
  }
  const methods = [...registry].flatMap((one) => (one.kind === "service" ? one.methods : []));
  const method = methods.find(({ parent, name }) => parent.typeName === service && name === config.method_name);
  if (!method) {
    const names = methods.map(({ parent, name }) => `${parent.typeName}/${name}`);
    throw invalid(`the descriptors do not define this method; they define ${names.join(", ") || "no service"}`);
  }
  const streaming: DescMethod["methodKind"] = context.side === "input" ? "server_streaming" : "client_streaming";
  const supported = config.server_mode ? ["unary"] : ["unary", streaming];
  if (!supported.includes(method.methodKind)) {
    const label = (kind: string) => kind.replace("bidi", "bidirectional").replace("_", " ");
    const role = config.server_mode ? "a server" : `an ${context.side}`;
    throw invalid(
      `${label(method.methodKind)} is not supported by ${role}, only ${supported.map(label).join(" and ")}`,
    );
  }
  let warned = false;
  const onUnknownField = (type: string, number: number): void => {
    if (!warned)
      context.log.warn(`${target}: field ${number} of ${type} is omitted from the JSON; update the descriptors`);
    warned = true;
  };
  return {
    path: `/${service}/${method.name}`,
    service,
    name: method.name,
    streams: method.methodKind !== "unary",
    request: new JsonCodec(method.input, registry, { onUnknownField }),
    response: new JsonCodec(method.output, registry, { onUnknownField }),
    registry,
  };
}

async function readFiles(config: Config, baseDir: string): Promise<FileDescriptorProto[]> {
  if (config.descriptor_set_bytes) return decodeDescriptorSet(Uint8Array.from(config.descriptor_set_bytes));
  if (config.descriptor_set_path)
    return decodeDescriptorSet(await readFile(resolve(baseDir, config.descriptor_set_path)));
  const main = resolve(baseDir, config.proto_path!);
  const directories = [...config.import_paths.map((path) => resolve(baseDir, path)), dirname(main)];
  return loadFiles([parseProto(basename(main), decodeText(await readFile(main)))], async (name) => {
    const path = directories.map((directory) => resolve(directory, name)).find((one) => existsSync(one));
    return path === undefined ? undefined : parseProto(name, decodeText(await readFile(path), name));
  });
}
