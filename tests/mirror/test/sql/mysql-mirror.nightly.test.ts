import { testMysqlMirror } from "./mysql-mirror-suite.ts";

testMysqlMirror("mariadb", true);
testMysqlMirror("mysql8", true);
