"""OneFlow and OneGate. Both require credentials. OneFlow serves its pools, and OneGate rejects every VM."""

from __future__ import annotations

from .document import pretty, tree
from .web import Application, Log, Oned, Refused, Request, Response, Unreachable

POOLS = {"/service": 100, "/service_template": 101}
SELF, ALL_OWNERS, ANY = -1, -2, -1


def flow(conf: dict[str, str], log: Log) -> Application:
    oned = Oned(conf)

    def answer(request: Request) -> Response:
        user = request.basic()
        if user is None:
            return Response(401, "A username and password must be provided", html=True)
        try:
            oned.call(user, "user.info", SELF)
        except (Refused, Unreachable) as error:  # without oned, no user can be authenticated
            log.write("E", str(error))
            return Response(401, "Invalid credentials", html=True)
        if request.method != "GET" or request.path not in POOLS:
            return Response(404, "<h1>Not Found</h1>", html=True)
        try:
            pool = oned.call(user, "documentpool.info", ALL_OWNERS, ANY, ANY, POOLS[request.path])
        except (Refused, Unreachable) as error:
            return Response(500, str(error), html=True)
        return Response(200, pretty(tree(pool)), html=True)

    return answer


def gate(_conf: dict[str, str], _log: Log) -> Application:
    return lambda _request: Response(401, "Not authorized")
