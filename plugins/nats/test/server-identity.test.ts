import type { PeerCertificate } from "node:tls";
import { describe, expect, it } from "vitest";
import { announcedIdentityCheck, identityCheck } from "../src/servers.ts";

const certificate = (names: string) => ({ subject: { CN: "x" }, subjectaltname: names }) as unknown as PeerCertificate;

describe("the TLS host name check", () => {
  it.each<[string[], string, string, boolean]>([
    [["n1:4222"], "n1", "DNS:n1", true],
    [["n1:4222"], "n1", "DNS:n2", false],
    [["localhost:4222"], "localhost", "DNS:localhost", true],
    [["localhost:4222"], "localhost", "IP Address:10.0.0.5", false],
    [["10.0.0.5:4222"], "localhost", "IP Address:10.0.0.5", true],
    [["10.0.0.5:4222"], "localhost", "DNS:localhost", false],
    [["[::1]:4222", "localhost:4222"], "localhost", "DNS:localhost", true],
    [["10.0.0.5:4222", "10.0.0.6:4222"], "localhost", "IP Address:10.0.0.6", true],
  ])("for servers %j, name %s and certificate %s: %s", (list, name, names, isValid) => {
    expect(identityCheck(list)(name, certificate(names)) === undefined).toBe(isValid);
  });

  it.each<[string, string, boolean, boolean]>([
    ["10.0.0.6:4222", "DNS:n1", false, true],
    ["n2:4222", "DNS:n2", true, true],
    ["10.0.0.6:4222", "IP Address:10.0.0.6", true, true],
    ["attacker.example:4222", "DNS:attacker.example", false, false],
    ["10.0.0.6:4222", "DNS:localhost", true, false],
  ])("for the node %s that n1 announced, with %s and a private authority %s: %s", (node, names, isPrivate, isValid) => {
    const check = announcedIdentityCheck(["n1:4222"], node, isPrivate);
    expect(check("localhost", certificate(names)) === undefined).toBe(isValid);
  });
});
