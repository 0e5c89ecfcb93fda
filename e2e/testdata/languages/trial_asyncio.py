"""The application of TestLanguages for asyncio. Its callbacks speak only while the loop runs."""

import asyncio
import contextlib
import os

import licet.aio


async def say(line: str) -> None:
    await asyncio.sleep(0)
    os.write(1, f"{line}\n".encode())


async def tell(word: str, e: licet.Error) -> None:
    await say(f"{word} {e.code} {'temporary' if e.temporary else 'final'}|{e.message}|{e.advice}")


async def take(request: licet.Request, command: str,
               stack: contextlib.AsyncExitStack) -> licet.aio.Seat:
    async def waiting(place: licet.Place) -> None:
        await say(f"waiting {place.message or place.position}")
        if command == "cancel":
            task.cancel()
        elif command == "quit":
            asyncio.get_running_loop().stop()

    task = asyncio.ensure_future(stack.enter_async_context(licet.aio.seat(
        "cad", wait=command != "take", on_wait=waiting, on_lost=lambda e: tell("lost", e),
        on_regained=lambda: say("regained"), on_notice=lambda message: say(f"notice {message}"),
        on_idle=lambda seconds: say("idle soon" if seconds > 0 else "idle never"), **request)))
    return await task


async def use(seat: licet.aio.Seat, command: str) -> None:
    if command == "check":
        await seat.check()
        await say("held" if seat.held else "error not held")
    elif command == "cut":
        await say(f"cut {seat.cut_until.isoformat() if seat.cut_until else 'none'}")
    elif command == "contract":
        await say("trial" if seat.trial else "bought")
    elif command == "value":
        await say(f"value {seat.values.get('edition')}")
    elif command == "active":
        seat.active()


async def spend(request: licet.Request) -> None:
    def times(count: int) -> licet.Request:
        counted = request.copy()
        counted["count"] = count
        return counted

    used = await licet.aio.use("export", **times(3))
    reserved = await licet.aio.reserve("export", **times(5))
    settled = await licet.aio.settle("export", reserved.reservation, **times(2))
    left = (await licet.aio.balance("export", **request)).left
    await say(f"spent {used.left} {reserved.reserved} {settled.used} {left}")


async def main() -> None:
    pool, user, key, connection, program, sha256 = (input() or None for _ in range(6))
    request = licet.Request(pool=pool, user=user, vendor_key=key, connection=connection,
                            program=program, sha256=sha256)
    stack = contextlib.AsyncExitStack()
    while command := await asyncio.to_thread(input):
        try:
            if command in ("take", "wait", "cancel", "quit"):
                seat = await take(request, command, stack)
                await say("held")
            elif command == "close":
                await stack.aclose()
                await say("closed")
            elif command == "borrow":
                await say(f"borrowed {await licet.aio.borrow('cad', 2, **request)}")
            elif command == "start":
                seat = await stack.enter_async_context(
                    licet.aio.activate("cad", on_lost=lambda e: tell("lost", e), **request))
                await say("held")
            elif command == "move":
                await say(f"borrowed {await licet.aio.move('cad', input() or None, **request)}")
            elif command == "write-request":
                await licet.aio.write_request("cad", input(), input() or None, **request)
                await say("written")
            elif command == "load-response":
                await say(f"borrowed {await licet.aio.load_response('cad', input(), **request)}")
            elif command == "write-return":
                await licet.aio.write_return("cad", input(), **request)
                await say("written")
            elif command == "return":
                await licet.aio.return_borrow("cad", **request)
                await say("returned")
            elif command == "spend":
                await spend(request)
            elif command == "blocking":
                licet.seat("cad", on_notice=say, **request)
            else:
                await use(seat, command)
        except licet.Error as e:
            await tell("error", e)
        except asyncio.CancelledError:
            await say("error cancelled")
        except TypeError as e:
            await say(f"refused {e}")


# Unlike asyncio.run, this cancels no task when the loop is stopped.
loop = asyncio.new_event_loop()
running = loop.create_task(main())
loop.run_forever()
# The interpreter complains of the tasks that are left.
os.dup2(os.open(os.devnull, os.O_WRONLY), 2)
