"""A subset of ClickHouse's HTTP interface over the embedded engine, which cannot listen on a port.

SQL, formats, settings and error messages come from the engine. Authentication, status codes and headers are imitated.
Usage: front.py USER:PASSWORD PORT TLS_PORT CERTIFICATE KEY
"""

import base64
import gzip
import re
import signal
import ssl
import sys
import tempfile
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

from chdb.state.sqlitelike import Connection

LOGIN, PORT, TLS_PORT, CERTIFICATE, KEY = sys.argv[1:]
DATA = "engine"
HTTP_PARAMETERS = {"query", "query_id", "database", "default_format", "wait_end_of_query", "enable_http_compression"}
STATUS = {516: 403, 60: 404, 81: 404, 6: 400, 26: 400, 27: 400, 53: 400, 62: 400, 117: 400}


def quote(text):
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'"


def execute(parameters, body, encoding):
    with closing(Connection(DATA)) as connection:
        connection.query(f"USE `{parameters.get('database', 'default')}`")
        for name, value in parameters.items():
            if name not in HTTP_PARAMETERS:
                connection.query(f"SET {name} = {quote(value)}")
        query = parameters.get("query", "")
        insert = re.fullmatch(r"(INSERT\s.*)\sFORMAT\s+(\w+)\s*", query, re.I | re.S)
        if not insert:
            return connection.query(query + body.decode(), parameters.get("default_format", "TabSeparated")).bytes()
        # Connection.send_insert reports success after some errors, such as a violated constraint.
        with tempfile.NamedTemporaryFile(dir=".") as file:
            file.write(body)
            file.flush()
            source = f"FROM INFILE {quote(file.name)} COMPRESSION {quote(encoding or 'none')}"
            connection.query(f"{insert[1]} {source} FORMAT {insert[2]}")
        return b""


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def do_GET(self):
        self.respond(200, b"Ok.\n", {})

    def do_POST(self):
        body = self.read_body()
        parameters = dict(parse_qsl(urlsplit(self.path).query, keep_blank_values=True))
        status, headers = 200, {}
        try:
            if self.login() != LOGIN:
                raise PermissionError("Code: 516. DB::Exception: Authentication failed. (AUTHENTICATION_FAILED)")
            result = execute(parameters, body, self.headers["Content-Encoding"])
        except Exception as error:
            match = re.search(r"Code: (\d+)\..*", str(error), re.S)
            message, code = (match[0], match[1]) if match else (f"Code: 1002. DB::Exception: {error}", "1002")
            status, result = STATUS.get(int(code), 500), message.encode(errors="replace")
            headers["X-ClickHouse-Exception-Code"] = code
        if parameters.get("enable_http_compression") == "1" and "gzip" in self.headers.get("Accept-Encoding", ""):
            result = gzip.compress(result, 1)
            headers["Content-Encoding"] = "gzip"
        self.respond(status, result, headers)

    def login(self):
        if "X-ClickHouse-User" in self.headers:
            return f"{self.headers['X-ClickHouse-User']}:{self.headers.get('X-ClickHouse-Key', '')}"
        return base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode()

    def read_body(self):
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        chunks = []
        # A truncated request raises ValueError here and is not executed.
        while size := int(self.rfile.readline(), 16):
            chunks.append(self.rfile.read(size))
            self.rfile.readline()
        self.rfile.readline()
        return b"".join(chunks)

    def respond(self, status, body, headers):
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


class Server(ThreadingHTTPServer):
    request_queue_size = 128


# The engine shuts down when its last connection closes.
keep_alive = Connection(DATA)
signal.signal(signal.SIGTERM, signal.SIG_DFL)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(CERTIFICATE, KEY)
secure = Server(("127.0.0.1", int(TLS_PORT)), Handler)
secure.socket = context.wrap_socket(secure.socket, server_side=True, do_handshake_on_connect=False)
threading.Thread(target=secure.serve_forever, daemon=True).start()
Server(("127.0.0.1", int(PORT)), Handler).serve_forever()
