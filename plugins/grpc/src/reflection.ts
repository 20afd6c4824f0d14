import { toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { status } from "@grpc/grpc-js";
import {
  type DescFile,
  decodeFileDescriptor,
  type FileDescriptorProto,
  type FileRegistry,
  loadFiles,
} from "@mqb/protobuf";
import { errors } from "@mqb/sdk";
import type { CallOptions, Channel } from "./client.ts";
import { REFLECTION_PATHS, type ReflectionRequest, type ReflectionResponse, wire } from "./protocol.ts";

/** Requests the file that defines a service, and its imports. */
export async function requestFiles(
  channel: Channel,
  service: string,
  options: CallOptions,
  target: string,
): Promise<FileDescriptorProto[]> {
  const request = async (query: ReflectionRequest["query"]): Promise<FileDescriptorProto[]> => {
    for (const path of REFLECTION_PATHS) {
      const { responses, error } = await channel.exchange(path, [wire.reflectionRequest.encode({ query })], options);
      if (error?.code === status.UNIMPLEMENTED) continue;
      if (error) throw error;
      const result = responses[0] && wire.reflectionResponse.decode(responses[0]).result;
      return result?.case === "files" ? result.value.descriptors.map(decodeFileDescriptor) : [];
    }
    const hint = "enable it on the server, or set descriptor_set_path or proto_path";
    throw errors.UNAVAILABLE({ target, reason: "the server does not support reflection" }, { hint });
  };
  const files = await request({ case: "fileContainingSymbol", value: service });
  if (files.length === 0) throw errors.NOT_FOUND({ target, reason: `the server does not describe ${service}` });
  return loadFiles(files, async (name) =>
    (await request({ case: "fileByFilename", value: name })).find((file) => file.name === name),
  );
}

/** Responds to a reflection request for a server that hosts `services`, given by name with their descriptors. */
export function reflect(request: ReflectionRequest, services: ReadonlyMap<string, FileRegistry>): ReflectionResponse {
  const { query } = request;
  if (query.case === "listServices") {
    return {
      request,
      result: { case: "services", value: { services: [...services.keys()].map((name) => ({ name })) } },
    };
  }
  for (const registry of services.values()) {
    const file = findFile(query, registry);
    if (!file) continue;
    const files = new Set([file]);
    for (const { dependencies } of files) for (const dependency of dependencies) files.add(dependency);
    const descriptors = [...files].map(({ proto }) => toBinary(FileDescriptorProtoSchema, proto));
    return { request, result: { case: "files", value: { descriptors } } };
  }
  return { request, result: { case: "error", value: { code: status.NOT_FOUND, message: "not found" } } };
}

function findFile(query: ReflectionRequest["query"], registry: FileRegistry): DescFile | undefined {
  if (query.case === "fileByFilename") return registry.getFile(query.value);
  if (query.case !== "fileContainingSymbol") return undefined;
  // A method or field is found by its parent.
  return (registry.get(query.value) ?? registry.get(query.value.slice(0, query.value.lastIndexOf("."))))?.file;
}
