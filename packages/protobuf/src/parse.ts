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
    messageType: messagesOf(scope, "", declarationOrder(source)),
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

/** The rank of each message type and map entry, by its path in the file, such as `.Order.ItemsEntry`. */
type Order = ReadonlyMap<string, number>;

/** protoc numbers map entries and nested types in one sequence. protobufjs does not record how they interleave. */
function declarationOrder(source: string): Order {
  const order = new Map<string, number>();
  const tokens = protobuf.tokenize(source, false);
  const scopes = [""];
  let statement: string[] = [];
  for (let token = tokens.next(); token !== null; token = tokens.next()) {
    if (token === '"' || token === "'") {
      // The contents and the closing quote.
      tokens.next();
      tokens.next();
    } else if (token === "{" || token === "}" || token === ";") {
      const scope = scopes.at(-1)!;
      const text = statement.join(" ");
      const map = /^map < .* > (\w+) =/.exec(text)?.[1];
      const type = /^(?:message|(?:\w+ )?group) (\w+)/.exec(text)?.[1];
      if (map) order.set(`${scope}.${entryName(map)}`, order.size);
      if (type && token === "{") order.set(`${scope}.${type}`, order.size);
      if (token === "{") scopes.push(type ? `${scope}.${type}` : scope);
      if (token === "}") scopes.pop();
      statement = [];
    } else statement.push(token);
  }
  return order;
}

function entryName(field: string): string {
  return `${field.replace(/(?:^|_)+(.?)/g, (_, first: string) => first.toUpperCase())}Entry`;
}

function messagesOf(scope: protobuf.Namespace, path: string, order: Order): MessageInit[] {
  return scope.nestedArray
    .filter((one) => one instanceof protobuf.Type)
    .map((type) => describeMessage(type, `${path}.${type.name}`, order));
}

function describeMessage(type: protobuf.Type, path: string, order: Order): MessageInit {
  const isSynthetic = (oneof: protobuf.OneOf) =>
    Number(oneof.fieldsArray.some((one) => one.options?.["proto3_optional"]));
  const oneofs = type.oneofsArray.toSorted((a, b) => isSynthetic(a) - isSynthetic(b));
  const nestedType = messagesOf(type, path, order);
  const field = type.fieldsArray
    .filter((one) => !one.declaringField)
    .map((one): FieldInit => {
      const { json_name: jsonName, packed, proto3_optional: optional } = one.options ?? {};
      const common = { name: one.name, number: one.id, ...(typeof jsonName === "string" && { jsonName }) };
      if (one instanceof protobuf.MapField) {
        const name = entryName(one.name);
        const key = { name: "key", number: 1, label: Label.OPTIONAL, ...typeOf(one.keyType) };
        const value = { name: "value", number: 2, label: Label.OPTIONAL, ...typeOf(one.type) };
        nestedType.push({ name, field: [key, value], options: { mapEntry: true } });
        return { ...common, label: Label.REPEATED, typeName: name };
      }
      const isGroup = (type.get(one.type) as { group?: boolean } | null)?.group === true;
      const singular = one.toJSON().rule === "required" ? Label.REQUIRED : Label.OPTIONAL;
      return {
        ...common,
        label: one.repeated ? Label.REPEATED : singular,
        ...typeOf(one.type),
        ...(isGroup && { type: Type.GROUP }),
        ...(one.partOf && { oneofIndex: oneofs.indexOf(one.partOf) }),
        ...(optional === true && { proto3Optional: true }),
        ...(typeof packed === "boolean" && { options: { packed } }),
      };
    });
  const oneofDecl = oneofs.map(({ name }) => ({ name }));
  const rankOf = ({ name }: MessageInit) => order.get(`${path}.${name}`) ?? order.size;
  nestedType.sort((a, b) => rankOf(a) - rankOf(b));
  // Confluent's registry prints the map entries of a descriptor as messages with this option.
  const options = type.options?.["map_entry"] === true ? { options: { mapEntry: true } } : {};
  return { name: type.name, field, nestedType, enumType: enumsOf(type), oneofDecl, ...options };
}

function typeOf(name: string): { type: Type } | { typeName: string } {
  const isScalar = Object.hasOwn(protobuf.types.basic, name);
  return isScalar ? { type: Type[name.toUpperCase() as keyof typeof Type] } : { typeName: name };
}
