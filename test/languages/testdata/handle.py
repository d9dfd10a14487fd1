"""A server that says where the leader is."""

import os
from wsgiref.simple_server import make_server

import tenure
from shutdown import on_signals, shut_down

ADDRESS = os.environ["ADDRESS"]


def app(environ, start_response):
    start_response("200 OK", [])
    return [where().encode()]


def serve():
    host, port = ADDRESS.split(":")
    make_server(host, int(port), app).serve_forever()


election = tenure.Election("primary", endpoint=ADDRESS)


def where():
    if election.held():
        return "here"
    leader = election.leader()
    return leader.endpoint if leader else "unknown"


if __name__ == "__main__":
    on_signals(shut_down)
    election.start()
    serve()
