import { create, createFileRegistry, type DescFile, type FileRegistry, fromBinary } from "@bufbuild/protobuf";
import * as wkt from "@bufbuild/protobuf/wkt";

type File = wkt.FileDescriptorProto;

const { ENUM, GROUP, MESSAGE } = wkt.FieldDescriptorProto_Type;

const WELL_KNOWN: ReadonlyMap<string, File> = new Map(
  Object.values<unknown>(wkt)
    .filter((one): one is DescFile => (one as Partial<DescFile>).kind === "file")
    .map(({ proto }) => [proto.name, proto]),
);

/** Decodes the output of `protoc --descriptor_set_out`. */
export function decodeDescriptorSet(bytes: Uint8Array): File[] {
  return fromBinary(wkt.FileDescriptorSetSchema, bytes).file;
}

/** Decodes one `FileDescriptorProto`. */
export function decodeFileDescriptor(bytes: Uint8Array): File {
  return fromBinary(wkt.FileDescriptorProtoSchema, bytes);
}

/**
 * Returns `roots` and the files that they import, directly or indirectly, except the well-known `google/protobuf` files.
 * @param load Returns `undefined` for a file that does not exist.
 */
export async function loadFiles(
  roots: readonly File[],
  load: (name: string) => Promise<File | undefined>,
): Promise<File[]> {
  const files = new Map<string, File | undefined>(roots.map((file) => [file.name, file]));
  for (const file of files.values()) {
    for (const name of file?.dependency ?? []) {
      if (!files.has(name) && !WELL_KNOWN.has(name)) files.set(name, await load(name));
    }
  }
  return [...files.values()].filter((file) => file !== undefined);
}

/**
 * Resolves the type names of files in any order, modifying them. The well-known files are built in. A missing import is
 * an error only if one of its types is used, because many imports provide only options.
 *
 * @throws If a type is not defined.
 */
export function linkFiles(files: readonly File[]): FileRegistry {
  const { ordered, missing } = inImportOrder(files);
  const kinds = declaredTypes(ordered);
  const resolve = (name: string, scope: string): string => {
    if (name.startsWith(".") && kinds.has(name)) return name;
    for (const parts = scope.split("."); parts.length > 0; parts.pop()) {
      const candidate = `${parts.join(".")}.${name}`;
      if (kinds.has(candidate)) return candidate;
    }
    const imports = missing.size > 0 ? `; these imports were not found: ${[...missing].join(", ")}` : "";
    throw new Error(`the type ${name}, used in ${scope.slice(1) || "a service"}, is not defined${imports}`);
  };
  for (const file of ordered) {
    if (WELL_KNOWN.get(file.name) === file) continue;
    file.dependency = file.dependency.filter((name) => !missing.has(name));
    file.publicDependency = [...file.dependency.keys()];
    file.weakDependency = [];
    for (const [scope, message] of messagesIn(scopeOf(file), file.messageType)) {
      for (const field of message.field) {
        field.jsonName ||= field.name.replace(/_+(.?)/g, (_, next: string) => next.toUpperCase());
        if (!field.typeName) continue;
        field.typeName = resolve(field.typeName, scope);
        if (field.type !== GROUP) field.type = kinds.get(field.typeName)!;
      }
    }
    for (const method of file.service.flatMap((service) => service.method)) {
      method.inputType = resolve(method.inputType, scopeOf(file));
      method.outputType = resolve(method.outputType, scopeOf(file));
    }
  }
  return createFileRegistry(create(wkt.FileDescriptorSetSchema, { file: ordered }));
}

/** Orders the files so that each follows its imports, and names the imports that are not available. */
function inImportOrder(files: readonly File[]): { ordered: File[]; missing: Set<string> } {
  const available = new Map([...WELL_KNOWN, ...files.map((file) => [file.name, file] as const)]);
  const visited = new Set<File>();
  const ordered: File[] = [];
  const missing = new Set<string>();
  const visit = (file: File): void => {
    if (visited.has(file)) return;
    visited.add(file);
    for (const name of file.dependency) {
      const imported = available.get(name);
      if (imported) visit(imported);
      else missing.add(name);
    }
    ordered.push(file);
  };
  for (const { name } of files) visit(available.get(name)!);
  return { ordered, missing };
}

/** Returns whether each full name is a message or an enum. */
function declaredTypes(files: readonly File[]): Map<string, wkt.FieldDescriptorProto_Type> {
  const kinds = new Map<string, wkt.FieldDescriptorProto_Type>();
  for (const file of files) {
    for (const { name } of file.enumType) kinds.set(`${scopeOf(file)}.${name}`, ENUM);
    for (const [scope, message] of messagesIn(scopeOf(file), file.messageType)) {
      kinds.set(scope, MESSAGE);
      for (const { name } of message.enumType) kinds.set(`${scope}.${name}`, ENUM);
    }
  }
  return kinds;
}

function scopeOf(file: File): string {
  return file.package ? `.${file.package}` : "";
}

function* messagesIn(
  scope: string,
  messages: readonly wkt.DescriptorProto[],
): Generator<[fullName: string, message: wkt.DescriptorProto]> {
  for (const message of messages) {
    yield [`${scope}.${message.name}`, message];
    yield* messagesIn(`${scope}.${message.name}`, message.nestedType);
  }
}
