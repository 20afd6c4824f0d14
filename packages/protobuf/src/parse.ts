import { create, type MessageInitShape } from "@bufbuild/protobuf";
import {
  type DescriptorProtoSchema,
  type FieldDescriptorProtoSchema,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";
import protobuf from "protobufjs";

type MessageInit = MessageInitShape<typeof DescriptorProtoSchema>;
type FieldInit = MessageInitShape<typeof FieldDescriptorProtoSchema>;

/**
 * Parses a proto2 or proto3 source file. Type names remain relative until `linkFiles` resolves them. Extensions and
 * custom options are omitted.
 *
 * The descriptor export of protobufjs is not used, because it loses `json_name`, imports and explicit presence.
 *
 * @param name The path under which other files import it.
 * @throws If the source has a syntax error or uses editions.
 */
export function parseProto(name: string, source: string): FileDescriptorProto {
  const tokens = protobuf.tokenize(source, false);
  const [keyword, , , version] = [tokens.next(), tokens.next(), tokens.next(), tokens.next()];
  if (keyword === "edition") throw new Error(`${name} uses editions, which require a compiled descriptor`);
  const parsed = protobuf.parse(source, { keepCase: true });
  const scope = parsed.package ? parsed.root.define(parsed.package) : parsed.root;
  return create(FileDescriptorProtoSchema, {
    name,
    ...(parsed.package && { package: parsed.package }),
    syntax: keyword === "syntax" && version === "proto3" ? "proto3" : "proto2",
    dependency: [...(parsed.imports ?? []), ...(parsed.weakImports ?? [])],
    messageType: messagesOf(scope),
    enumType: enumsOf(scope),
    service: scope.nestedArray
      .filter((one) => one instanceof protobuf.Service)
      .map((service) => ({
        name: service.name,
        method: service.methodsArray.map((method) => ({
          name: method.name,
          inputType: method.requestType,
          outputType: method.responseType,
          ...(method.requestStream && { clientStreaming: true }),
          ...(method.responseStream && { serverStreaming: true }),
        })),
      })),
  });
}

function enumsOf(scope: protobuf.Namespace) {
  return scope.nestedArray
    .filter((one) => one instanceof protobuf.Enum)
    .map(({ name, values }) => {
      const value = Object.entries(values).map(([label, number]) => ({ name: label, number }));
      const hasAliases = new Set(Object.values(values)).size < value.length;
      return { name, value, ...(hasAliases && { options: { allowAlias: true } }) };
    });
}

function messagesOf(scope: protobuf.Namespace): MessageInit[] {
  return scope.nestedArray.filter((one) => one instanceof protobuf.Type).map(describeMessage);
}

function describeMessage(type: protobuf.Type): MessageInit {
  const isSynthetic = (oneof: protobuf.OneOf) =>
    Number(oneof.fieldsArray.some((one) => one.options?.["proto3_optional"]));
  const oneofs = type.oneofsArray.toSorted((a, b) => isSynthetic(a) - isSynthetic(b));
  const nestedType = messagesOf(type);
  const field = type.fieldsArray
    .filter((one) => !one.declaringField)
    .map((one): FieldInit => {
      const { json_name: jsonName, packed, proto3_optional: optional } = one.options ?? {};
      const common = { name: one.name, number: one.id, ...(typeof jsonName === "string" && { jsonName }) };
      if (one instanceof protobuf.MapField) {
        const name = `${one.name.replace(/(?:^|_)+(.?)/g, (_, first: string) => first.toUpperCase())}Entry`;
        const key = { name: "key", number: 1, label: Label.OPTIONAL, ...typeOf(one.keyType) };
        const value = { name: "value", number: 2, label: Label.OPTIONAL, ...typeOf(one.type) };
        nestedType.push({ name, field: [key, value], options: { mapEntry: true } });
        return { ...common, label: Label.REPEATED, typeName: name };
      }
      const isGroup = (type.get(one.type) as { group?: boolean } | null)?.group === true;
      return {
        ...common,
        label: one.repeated ? Label.REPEATED : one.toJSON().rule === "required" ? Label.REQUIRED : Label.OPTIONAL,
        ...typeOf(one.type),
        ...(isGroup && { type: Type.GROUP }),
        ...(one.partOf && { oneofIndex: oneofs.indexOf(one.partOf) }),
        ...(optional === true && { proto3Optional: true }),
        ...(typeof packed === "boolean" && { options: { packed } }),
      };
    });
  const oneofDecl = oneofs.map(({ name }) => ({ name }));
  return { name: type.name, field, nestedType, enumType: enumsOf(type), oneofDecl };
}

function typeOf(name: string): { type: Type } | { typeName: string } {
  const isScalar = Object.hasOwn(protobuf.types.basic, name);
  return isScalar ? { type: Type[name.toUpperCase() as keyof typeof Type] } : { typeName: name };
}
