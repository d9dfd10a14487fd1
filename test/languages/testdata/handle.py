"""A server that says where the leader is."""

import os
from wsgiref.simple_server import make_server

import tenure
from shutdown import on_signals, shut_down

ADDRESS = os.environ["ADDRESS"]
on_signals(shut_down)
election = tenure.Election("primary", endpoint=ADDRESS).start()


def where():
    if election.held():
        return "here"
    leader = election.leader()
    return leader.endpoint if leader else "unknown"


def app(environ, start_response):
    start_response("200 OK", [])
    return [where().encode()]


if __name__ == "__main__":
    host, port = ADDRESS.split(":")
    make_server(host, int(port), app).serve_forever()
