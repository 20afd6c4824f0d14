/** Protobuf schemas loaded at run time, and conversion between the binary format and canonical JSON. */

export type { DescFile, DescMessage, DescMethod, FileRegistry } from "@bufbuild/protobuf";
export type { FileDescriptorProto } from "@bufbuild/protobuf/wkt";
export { JsonCodec, type JsonCodecOptions } from "./json.ts";
export { decodeDescriptorSet, decodeFileDescriptor, linkFiles, loadFiles } from "./link.ts";
export { parseProto } from "./parse.ts";
