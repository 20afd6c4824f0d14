import { testReaders } from "./readers.ts";

/** `scripts/services up mysql8`. */
testReaders(process.env["MQB_TEST_MYSQL8_URL"] ?? "mysql://mqb:test-password@127.0.0.1:23308/mqb", false);
