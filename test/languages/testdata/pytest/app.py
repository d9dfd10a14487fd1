import tenure


def report(send):
    return tenure.once("report", "0 3 * * *", lambda term: send(term.at))


def relay(term, send):
    send(term.token)
    term.ended.wait()
