/* The application of TestLanguages, which explains its commands. */
#define _POSIX_C_SOURCE 200809L
#include <licet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#ifndef _WIN32
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "server.h"
#endif

static licet_seat *seat;
static licet_error error;

static void say(const char *word, const char *rest) {
    char line[4096];
    snprintf(line, sizeof line, "%s %s\n", word, rest);
    fputs(line, stdout);
    fflush(stdout);
}

static void tell(const char *word, const licet_error *e) {
    char rest[3000];
    snprintf(rest, sizeof rest, "%s %s|%s|%s", e->code, e->temporary ? "temporary" : "final",
             e->message, e->advice);
    say(word, rest);
}

static void answer(bool ok, const char *word, const char *rest) {
    if (ok) say(word, rest);
    if (!ok) tell("error", &error);
}

static bool waiting(const licet_place *place, void *cancel) {
    static int told;
    char position[16];
    snprintf(position, sizeof position, "%d", place->position);
    if (told != place->position) say("waiting", *place->message ? place->message : position);
    told = place->position;
    return !*(bool *)cancel;
}

static void lost(const licet_error *e, void *context) {
    (void)context;
    tell("lost", e);
}

static void regained(void *context) {
    (void)context;
    say("regained", "");
}

static void idle(int seconds, void *context) {
    (void)context;
    say("idle", seconds > 0 ? "soon" : "never");
}

static void notice(const char *message, void *context) {
    (void)context;
    say("notice", message);
}

static bool next(char line[1024]) {
    if (!fgets(line, 1024, stdin)) return false;
    line[strcspn(line, "\r\n")] = 0;
    return true;
}

static void resources(void) {
    static const char *const parts[] = {"number", "name", "value.address"};
    char all[2048] = "", name[64], text[256];
    licet_detail(seat, "count", text, sizeof text);
    for (int i = 0, count = atoi(text); i < count; i++) {
        for (int j = 0; j < 3; j++) {
            snprintf(name, sizeof name, "resource.%d.%s", i, parts[j]);
            if (licet_detail(seat, name, text, sizeof text) < 0 && j == 0) break;
            snprintf(all + strlen(all), sizeof all - strlen(all), "%s%c", text, "//;"[j]);
        }
    }
    say("resources", all);
}

static void activation(const licet_request *request, const char *command) {
    char file[1024], host[1024], expires[LICET_TIME_SIZE];
    if (!strcmp(command, "start")) {
        seat = licet_activate(request, &error);
        answer(seat != NULL, "held", "");
    } else if (!strcmp(command, "move") && next(host)) {
        answer(licet_move(request, *host ? host : NULL, expires, &error), "borrowed", expires);
    } else if (!strcmp(command, "write-request") && next(file) && next(host)) {
        answer(licet_write_request(request, file, *host ? host : NULL, &error), "written", "");
    } else if (!strcmp(command, "load-response") && next(file)) {
        answer(licet_load_response(request, file, expires, &error), "borrowed", expires);
    } else if (!strcmp(command, "write-return") && next(file)) {
        answer(licet_write_return(request, file, &error), "written", "");
    }
}

static void spend(licet_request request) {
    char id[LICET_ID_SIZE] = "", text[64];
    licet_uses used, reserved, settled, balance;
    request.product = "export";
    if (!licet_use(&request, 3, id, &used, &error) ||
        !licet_reserve(&request, 5, NULL, &reserved, &error) ||
        !licet_settle(&request, reserved.reservation, 2, id, &settled, &error) ||
        !licet_balance(&request, &balance, &error)) {
        tell("error", &error);
        return;
    }
    snprintf(text, sizeof text, "%d %d %d %d", (int)used.left, (int)reserved.reserved,
             (int)settled.used, (int)balance.left);
    say("spent", text);
}

#ifndef _WIN32
static void interrupted(int number) { (void)number; }

static void posix(const char *command) {
    if (!strcmp(command, "spawn")) {
        say("spawned", system("sleep 600 &") == 0 ? "" : "nothing");
    } else if (!strcmp(command, "catch")) {
        sigaction(SIGINT, &(struct sigaction){.sa_handler = interrupted, .sa_flags = SA_RESTART}, 0);
        say("catching", "");
    } else if (!strcmp(command, "fork")) {
        pid_t pid = fork();
        if (pid == 0) {
            answer(licet_held(seat, &error), "fork", "held");
            licet_close(seat);
            _exit(0);
        }
        waitpid(pid, NULL, 0);
    } else if (!strcmp(command, "worker") && fork() == 0) {
        say("working", "");
        while (licet_held(seat, &error)) nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL);
        tell("worker", &error);
        _exit(0);
    } else if (!strcmp(command, "reopen")) {
        reopen();
        say("reopened", "");
    } else if (!strcmp(command, "inspect")) {
        say(inspect(), "");
    } else if (!strcmp(command, "server") && fork() == 0) {
        reopen();
        licet_active(seat);
        answer(licet_held(seat, &error), "held", "");
        licet_close(seat);
        say(inspect(), "");
        _exit(0);
    } else if (!strcmp(command, "daemon") && fork() != 0) {
        _exit(0);
    }
}
#endif

int main(void) {
    char settings[6][1024], command[1024], text[1024];
    const char *given[6];
    bool cancel = false;
    for (int i = 0; i < 6; i++) given[i] = next(settings[i]) && *settings[i] ? settings[i] : NULL;
    licet_request request = {.product = "cad", .pool = given[0], .user = given[1],
                             .vendor_key = given[2], .connection = given[3], .program = given[4],
                             .sha256 = given[5], .on_wait = waiting, .on_lost = lost,
                             .on_regained = regained, .on_idle = idle, .on_notice = notice,
                             .context = &cancel};
    while (next(command)) {
        cancel = !strcmp(command, "cancel");
        request.wait = cancel || !strcmp(command, "wait");
        if (request.wait || !strcmp(command, "take")) {
            seat = licet_take(&request, &error);
            answer(seat != NULL, "held", "");
        } else if (!strcmp(command, "check")) {
            bool borrowed = licet_detail(seat, "expires", NULL, 0) > 0;
            answer(licet_held(seat, &error), "held", borrowed ? "borrowed" : "");
        } else if (!strcmp(command, "cut")) {
            say("cut", licet_detail(seat, "cut_until", text, sizeof text) > 0 ? text : "none");
        } else if (!strcmp(command, "value")) {
            licet_value(seat, "edition", text, sizeof text);
            say("value", text);
        } else if (!strcmp(command, "active")) {
            licet_active(seat);
        } else if (!strcmp(command, "borrow")) {
            answer(licet_borrow(&request, 2, text, &error), "borrowed", text);
        } else if (!strcmp(command, "activate")) {
            answer(licet_borrow(&request, LICET_LONGEST, text, &error), "borrowed", text);
        } else if (!strcmp(command, "contract")) {
            say(licet_detail(seat, "trial", NULL, 0) > 0 ? "trial" : "bought",
                licet_detail(seat, "contract_ends", text, sizeof text) > 0 ? text : "none");
        } else if (!strcmp(command, "return")) {
            answer(licet_return_borrow(&request, &error), "returned", "");
        } else if (!strcmp(command, "settings")) {
            static const char *const groups[] = {"design", "lyon", NULL};
            request.vendor = "acme", request.client = "ws-9", request.project = "bridge";
            request.cost_centre = "4711", request.released = "2026-09-01", request.groups = groups;
            request.count = 2, request.ttl = 77;
        } else if (!strcmp(command, "rig-b")) {
            request.seat = "rig-b", request.job = "nightly 7";
        } else if (!strcmp(command, "where")) {
            static const char *const where[] = {"bus=can", "bus=wifi", NULL};
            request.where = where;
        } else if (!strcmp(command, "typo")) {
            request.license_key = "ABC";
        } else if (!strcmp(command, "three")) {
            request.seat = NULL, request.count = 3;
        } else if (!strcmp(command, "resources")) {
            resources();
        } else if (!strcmp(command, "close")) {
            licet_close(seat);
            seat = NULL;
            say("closed", "");
        }
        if (!strcmp(command, "spend")) spend(request);
        activation(&request, command);
#ifndef _WIN32
        posix(command);
#endif
    }
    licet_close(seat);
    return 0;
}
