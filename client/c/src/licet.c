/* Speaks the pipe protocol of licet-seat. This is the only file to compile. */

#ifdef _WIN32
#define _CRT_SECURE_NO_WARNINGS
#elif !defined _GNU_SOURCE
#define _GNU_SOURCE
#endif

#include "licet.h"

#include <ctype.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROTOCOL "1"
#define LINE_SIZE 65537
/* How long an overdue confirmation is waited for, and how long the child gets to return a seat. */
#define GRACE_MS 2000
#define CLOSE_MS 5000

#include "sha256.h"
#ifdef _WIN32
#include "win32.h"
#else
#include "posix.h"
#endif

static const char reinstall[] = "Reinstall the application, or contact its vendor.";

struct licet_seat {
    child child;
    /* Only its callbacks are used once the seat is taken. */
    licet_request request;
    bool watched;

    /* The child's lock guards the rest. */
    bool granted, ended, closing;
    /* Why there is no seat; the code is empty if the child said nothing against it. */
    licet_error loss;
    char request_id[LICET_ID_SIZE];
    licet_place place;
    char place_message[1024];
    /* The seat counts until the wall clock reaches until, or the steady clock deadline. */
    int64_t until, deadline;
    /* When to stop waiting for an overdue confirmation, or 0. */
    int64_t grace;
    int64_t next_activity;
    int idle_in;
    /* The latest notice, until the callback has got it. */
    char notice[1024];
    /* The last line that granted something, and the start of a line that is not complete yet. */
    char grant[LINE_SIZE], input[LINE_SIZE];
    size_t filled;
};

static bool fail(licet_error *error, const char *code, const char *message, const char *advice) {
    if (error) {
        snprintf(error->code, sizeof error->code, "%s", code);
        snprintf(error->message, sizeof error->message, "%s", message);
        snprintf(error->advice, sizeof error->advice, "%s", advice);
        error->temporary = false;
    }
    return false;
}

static bool fail_program(licet_error *error, const char *code, const char *path, const char *why) {
    char message[sizeof error->message];
    snprintf(message, sizeof message, "%.500s can't be used: %.500s.", path, why);
    return fail(error, code, message, reinstall);
}

/* Reading lines */

/* Returns the byte at *at, which may be written as %XX, and moves on. */
static char unescape(const char **at) {
    const char *p = (*at)++;
    if (*p != '%' || !isxdigit((unsigned char)p[1]) || !isxdigit((unsigned char)p[2])) return *p;
    const char hex[] = {p[1], p[2], 0};
    *at += 2;
    return (char)strtol(hex, NULL, 16);
}

/* Moves past a text if it stands at *at. */
static bool skip(const char **at, const char *text) {
    for (; *text; text++) {
        if (**at == 0 || **at == '\t' || unescape(at) != *text) return false;
    }
    return true;
}

/* Copies the field whose name is prefix and name, as licet_value does. */
static int field(const char *line, const char *prefix, const char *name, char *text, size_t size) {
    if (size > 0) *text = 0;
    while ((line = strchr(line, '\t')) != NULL) {
        const char *at = ++line;
        if (!skip(&at, prefix) || !skip(&at, name) || *at++ != '=') continue;
        size_t length = 0;
        for (; *at && *at != '\t'; length++) {
            char byte = unescape(&at);
            if (length + 1 < size) text[length] = byte, text[length + 1] = 0;
        }
        return (int)length;
    }
    return -1;
}

static int64_t number(const char *line, const char *name, int64_t otherwise) {
    char text[24];
    return field(line, "", name, text, sizeof text) > 0 ? strtoll(text, NULL, 10) : otherwise;
}

static bool begins(const char *line, const char *word) {
    return skip(&line, word) && (*line == 0 || *line == '\t');
}

static bool confirmed(const licet_seat *s) {
    return wall_ms() < s->until && steady_ms() < s->deadline;
}

static void hear(licet_seat *s, const char *line) {
    if (begins(line, "held") || begins(line, "borrowed") || begins(line, "returned") ||
        begins(line, "written") || begins(line, "uses")) {
        memcpy(s->grant, line, strlen(line) + 1);
        s->granted = true;
        s->loss.code[0] = 0;
        s->until = number(line, "until", 0);
        s->deadline = steady_ms() + number(line, "for", 0);
        if (confirmed(s)) s->grace = 0;
    } else if (begins(line, "lost") || begins(line, "error")) {
        field(line, "", "code", s->loss.code, sizeof s->loss.code);
        field(line, "", "message", s->loss.message, sizeof s->loss.message);
        field(line, "", "advice", s->loss.advice, sizeof s->loss.advice);
        field(line, "", "request_id", s->request_id, sizeof s->request_id);
        s->loss.temporary = number(line, "retry", 0) == 1;
        s->until = 0;
    } else if (begins(line, "waiting")) {
        s->place.position = (int)number(line, "position", 1);
        s->place.ahead = (int)number(line, "ahead", 0);
        s->place.estimate = (int)number(line, "estimate", -1);
        field(line, "", "message", s->place_message, sizeof s->place_message);
        s->place.message = s->place_message;
    } else if (begins(line, "idle")) {
        s->idle_in = (int)number(line, "in", 0);
    } else if (begins(line, "notice")) {
        field(line, "", "message", s->notice, sizeof s->notice);
        if (!s->request.on_notice) fprintf(stderr, "%s\n", s->notice);
    } else if (begins(line, "closed")) {
        fail(&s->loss, "closed", "The seat was released.", "Check out a new seat.");
    }
}

/* This is not kept in the seat, which forked processes share: they may still have the pipe. */
static bool check_pipe(const licet_seat *s, licet_error *error) {
    return child_is_connected(&s->child) ||
           fail(error, "program_ended",
                "The application has closed its pipe to licet-seat, its license helper.",
                "Restart the application, and report this to its vendor.");
}

/* Takes the lock, and reads all that the child has said. */
static void lock_and_read(licet_seat *s) {
    lock(&s->child);
    while (!s->ended) {
        size_t room = sizeof s->input - s->filled;
        int n = room > 0 ? child_read(&s->child, s->input + s->filled, room) : -1;
        if (n == 0) return;
        if (n < 0) {
            s->ended = true;
            if (!s->loss.code[0] || s->loss.temporary) {
                fail(&s->loss, "program_ended", "The license helper licet-seat has exited.",
                     "Restart the application.");
            }
            child_end(&s->child);
            return;
        }
        char *line = s->input, *end = s->input + s->filled + n, *newline;
        for (; (newline = memchr(line, '\n', (size_t)(end - line))) != NULL; line = newline + 1) {
            *newline = 0;
            hear(s, line);
        }
        s->filled = (size_t)(end - line);
        memmove(s->input, line, s->filled);
    }
}

/* Writing the request */

/* What a function of the interface adds to the application's request. */
typedef struct {
    const char *verb, *file, *move_from;
    unsigned days;
    /* Only in a call that counts uses. request_id gets the id of an unknown outcome. */
    const char *count, *reservation;
    char *request_id;
} call;

typedef struct {
    char text[LINE_SIZE];
    /* It counts on when the text is full. */
    size_t length;
} request_line;

static void put(request_line *line, const char *text) {
    for (; *text; text++, line->length++) {
        if (line->length < sizeof line->text) line->text[line->length] = *text;
    }
}

static void put_field(request_line *line, const char *name, const char *value) {
    if (!value) return;
    put(line, "\t");
    put(line, name);
    put(line, "=");
    for (; *value; value++) {
        unsigned char byte = (unsigned char)*value;
        char text[4] = {*value, 0};
        if (byte < 0x20 || byte == '%') snprintf(text, sizeof text, "%%%02X", byte);
        put(line, text);
    }
}

static void put_number(request_line *line, const char *name, unsigned value) {
    char text[24];
    snprintf(text, sizeof text, "%u", value);
    if (value) put_field(line, name, text);
}

static void put_request(request_line *line, const call *c, const licet_request *r) {
    put(line, c->verb);
    put_field(line, "file", c->file);
    put_field(line, "move_from", c->move_from);
    put_field(line, "product", r->product);
    put_field(line, "vendor_key", r->vendor_key);
    put_field(line, "vendor", r->vendor);
    put_field(line, "connection", r->connection);
    put_field(line, "license_key", r->license_key);
    put_field(line, "pool", r->pool);
    put_field(line, "seat", r->seat);
    put_field(line, "job", r->job);
    put_field(line, "user", r->user);
    put_field(line, "client", r->client);
    put_field(line, "project", r->project);
    put_field(line, "cost_centre", r->cost_centre);
    put_field(line, "released", r->released);
    for (const char *const *g = r->groups; g && *g; g++) put_field(line, "group", *g);
    for (const char *const *w = r->where; w && *w; w++) put_field(line, "where", *w);
    if (c->count) put_field(line, "count", c->count);
    else put_number(line, "count", r->count);
    put_field(line, "reservation", c->reservation);
    if (c->request_id && *c->request_id) put_field(line, "request_id", c->request_id);
    put_number(line, "ttl", r->ttl);
    put_number(line, "days", c->days);
    put_number(line, "wait", r->wait && strcmp(c->verb, "take") == 0);
    put(line, "\n");
}

/* Starting the child */

/* Looks in the directory of a file, and in each macOS bundle that the file is part of. */
static bool find_near(const char *file, char path[PATH_SIZE]) {
    static const char *const places[] = {"", "Helpers/", "MacOS/", "Resources/"};
    int beside = (int)strlen(file);
    while (beside > 0 && file[beside - 1] != '/' && file[beside - 1] != '\\') beside--;
    for (int end = beside; end > 0; end--) {
        if (end < beside && (end < 10 || memcmp(file + end - 10, "/Contents/", 10) != 0)) continue;
        for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
            int length = snprintf(path, PATH_SIZE, "%.*s%s" PROGRAM, end, file, places[i]);
            if (length < PATH_SIZE && file_exists(path)) return true;
        }
    }
    return false;
}

static bool find_program(char path[PATH_SIZE], licet_error *error) {
    char file[PATH_SIZE], why[PATH_SIZE + 32] = "the application's directory is unknown";
    if (library_path(file)) {
        if (find_near(file, path)) return true;
        snprintf(why, sizeof why, "it was not found next to %s", file);
    }
    return (host_path(file) && find_near(file, path)) ||
           fail_program(error, "no_program", PROGRAM, why);
}

static bool check_program(const char *path, const char *digests, licet_error *error) {
    char digest[65];
    FILE *file = open_file(path);
    if (!file) return fail_program(error, "no_program", path, strerror(errno));
    bool complete = sha256_file(file, digest);
    fclose(file);
    if (!complete) return fail_program(error, "no_program", path, "it can't be read");
    for (; *digests; digests++) {
        size_t same = 0;
        while (same < 64 && tolower((unsigned char)digests[same]) == digest[same]) same++;
        if (same == 64) return true;
    }
    return fail_program(error, "wrong_program", path, "it is not the file that the vendor shipped");
}

static bool start_program(child *c, const licet_request *r, licet_error *error) {
    char found[PATH_SIZE];
    if (!r->program && !find_program(found, error)) return false;
    const char *path = r->program ? r->program : found;
    if (r->sha256 && !check_program(path, r->sha256, error)) return false;
    const char *why = child_start(c, path);
    return !why || fail_program(error, "no_program", path, why);
}

static licet_seat *start(const call *c, const licet_request *r, licet_error *error) {
    static const char correct[] = "Correct the request; nothing was sent.";
    if (!r) {
        fail(error, "bad_request", "There is no request.", correct);
        return NULL;
    }
    licet_seat *s = shared_new(sizeof *s);
    request_line *line = calloc(1, sizeof *line);
    bool ok = s && line;
    if (ok) put_request(line, c, r);
    if (!ok) {
        fail(error, "no_memory", "There is not enough memory.", "Close other programs.");
    } else if (line->length >= sizeof line->text) {
        ok = fail(error, "bad_request", "The request is longer than 65,536 bytes.", correct);
    } else if ((ok = start_program(&s->child, r, error))) {
        s->request = *r;
        child_write(&s->child, line->text, line->length);
    }
    free(line);
    if (s && !ok) shared_free(s, sizeof *s);
    return ok ? s : NULL;
}

/* Rewords the error with which every release rejects a word that it doesn't know. */
static void explain_too_old(licet_error *error, const char *verb) {
    char unknown[64];
    snprintf(unknown, sizeof unknown, ": \"%s\" is n", verb);
    if (!strstr(error->message, unknown)) return;
    fail(error, "unsupported", "The license helper licet-seat is too old for this call.",
         "Install the licet-seat that came with the application.");
}

/* Starts a child, and waits until it grants the request. */
static licet_seat *ask(const call *c, const licet_request *r, licet_error *error) {
    licet_seat *s = start(c, r, error);
    if (!s) return NULL;
    for (;;) {
        child_await(&s->child, 100);
        lock_and_read(s);
        unlock(&s->child);
        if (s->granted) return s;
        if (s->place.position && r->on_wait && !s->loss.code[0] &&
            !r->on_wait(&s->place, r->context)) {
            fail(&s->loss, "cancelled", "The wait for a seat was cancelled.", "Try again later.");
        }
        if (!check_pipe(s, &s->loss) || s->loss.code[0]) break;
    }
    explain_too_old(&s->loss, c->verb);
    if (c->count && strcmp(s->loss.code, "program_ended") == 0) {
        fail(&s->loss, "outcome_unknown", "licet-seat has exited, so the uses may have been counted.",
             "Check the balance before you ask again.");
    } else if (c->request_id) {
        memcpy(c->request_id, s->request_id, LICET_ID_SIZE);
    }
    if (error) *error = s->loss;
    licet_close(s);
    return NULL;
}

/* Calls the callbacks, on a thread of its own. */
static void watch(licet_seat *s) {
    const licet_request *r = &s->request;
    enum { HELD, AWAY, GONE } told = HELD, state;
    for (bool ended = false; !ended; told = state) {
        licet_error loss = {0};
        child_await(&s->child, 1000);
        lock_and_read(s);
        ended = s->ended;
        int idle_in = s->idle_in;
        s->idle_in = 0;
        char notice[sizeof s->notice];
        memcpy(notice, s->notice, sizeof notice);
        s->notice[0] = 0;
        unlock(&s->child);
        state = licet_held(s, &loss) ? HELD : loss.temporary ? AWAY : GONE;
        lock(&s->child);
        bool closing = s->closing;
        unlock(&s->child);
        if (closing) return;
        if (state != told && state != HELD && r->on_lost) r->on_lost(&loss, r->context);
        if (state != told && state == HELD && r->on_regained) r->on_regained(r->context);
        if (idle_in > 0 && state == HELD && r->on_idle) r->on_idle(idle_in, r->context);
        if (notice[0] && state == HELD && r->on_notice) r->on_notice(notice, r->context);
    }
}

/* Makes a request that holds no seat. */
static bool perform(const call *c, const licet_request *r, char *expires, licet_error *error) {
    licet_seat *s = ask(c, r, error);
    if (!s) return false;
    if (expires) licet_detail(s, "expires", expires, LICET_TIME_SIZE);
    licet_close(s);
    return true;
}

static licet_seat *hold(const char *verb, const licet_request *request, licet_error *error) {
    const call c = {.verb = verb};
    licet_seat *s = ask(&c, request, error);
    if (!s) return NULL;
    if (!(request->on_lost || request->on_regained || request->on_idle || request->on_notice)) {
        return s;
    }
    s->watched = thread_start(&s->child, s);
    if (s->watched) return s;
    licet_close(s);
    fail(error, "no_memory", "A thread can't be started.", "Close other programs.");
    return NULL;
}

/* The interface */

licet_seat *licet_take(const licet_request *request, licet_error *error) {
    return hold("take", request, error);
}

licet_seat *licet_activate(const licet_request *request, licet_error *error) {
    return hold("activate", request, error);
}

bool licet_held(licet_seat *seat, licet_error *error) {
    if (!seat) return fail(error, "closed", "There is no seat.", "Check out a new seat.");
    for (;; child_await(&seat->child, 50)) {
        if (!check_pipe(seat, error)) return false;
        lock_and_read(seat);
        bool lost = seat->loss.code[0] != 0, held = !lost && confirmed(seat);
        if (lost && error) *error = seat->loss;
        if (!lost && !held && seat->grace == 0) seat->grace = steady_ms() + GRACE_MS;
        bool overdue = steady_ms() >= seat->grace;
        unlock(&seat->child);
        if (lost || held) return held;
        if (overdue) break;
    }
    fail(error, "unconfirmed", "The seat was not confirmed in time.",
         "Check your network, and that licet-seat is not suspended.");
    if (error) error->temporary = true;
    return false;
}

void licet_active(licet_seat *seat) {
    if (!seat) return;
    lock(&seat->child);
    if (steady_ms() >= seat->next_activity) {
        seat->next_activity = steady_ms() + 1000;
        child_write(&seat->child, "active\n", 7);
    }
    unlock(&seat->child);
}

static int granted(licet_seat *s, const char *prefix, const char *name, char *text, size_t size) {
    if (!s || !name) return field("", "", "", text, size);
    lock_and_read(s);
    int length = field(s->grant, prefix, name, text, size);
    unlock(&s->child);
    return length;
}

int licet_value(licet_seat *seat, const char *name, char *text, size_t size) {
    return granted(seat, "value.", name, text, size);
}

int licet_detail(licet_seat *seat, const char *name, char *text, size_t size) {
    return granted(seat, "", name, text, size);
}

void licet_close(licet_seat *seat) {
    if (!seat) return;
    if (child_is_ours(&seat->child)) {
        lock(&seat->child);
        seat->closing = true;
        child_dismiss(&seat->child);
        for (int64_t end = steady_ms() + CLOSE_MS; !seat->ended && steady_ms() < end;) {
            unlock(&seat->child);
            child_await(&seat->child, 100);
            lock_and_read(seat);
        }
        child_end(&seat->child);
        unlock(&seat->child);
        if (seat->watched) thread_join(&seat->child);
    }
    child_free(&seat->child);
    shared_free(seat, sizeof *seat);
}

bool licet_borrow(const licet_request *request, unsigned days, char *expires, licet_error *error) {
    const call c = {.verb = "borrow", .days = days};
    return perform(&c, request, expires, error);
}

bool licet_return_borrow(const licet_request *request, licet_error *error) {
    const call c = {.verb = "return"};
    return perform(&c, request, NULL, error);
}

bool licet_move(const licet_request *request, const char *from, char *expires, licet_error *error) {
    const call c = {.verb = "move", .move_from = from};
    return perform(&c, request, expires, error);
}

bool licet_write_request(const licet_request *request, const char *file, const char *move_from,
                         licet_error *error) {
    const call c = {.verb = "write_request", .file = file, .move_from = move_from};
    return perform(&c, request, NULL, error);
}

bool licet_load_response(const licet_request *request, const char *file, char *expires,
                         licet_error *error) {
    const call c = {.verb = "load_response", .file = file};
    return perform(&c, request, expires, error);
}

bool licet_write_return(const licet_request *request, const char *file, licet_error *error) {
    const call c = {.verb = "write_return", .file = file};
    return perform(&c, request, NULL, error);
}

/* Makes a request about a counted product. */
static bool ask_for_uses(const call *c, const licet_request *r, licet_uses *uses,
                         licet_error *error) {
    licet_seat *s = ask(c, r, error);
    if (!s) return false;
    if (c->request_id) *c->request_id = 0;
    if (uses) {
        uses->left = number(s->grant, "left", 0);
        uses->overdraft_left = number(s->grant, "overdraft_left", 0);
        uses->used = number(s->grant, "used", 0);
        uses->overage = number(s->grant, "overage", 0);
        uses->reserved = number(s->grant, "reserved", 0);
        field(s->grant, "", "returns", uses->returns, sizeof uses->returns);
        field(s->grant, "", "reservation", uses->reservation, sizeof uses->reservation);
    }
    licet_close(s);
    return true;
}

static bool count_uses(call c, const licet_request *r, unsigned count, licet_uses *uses,
                       licet_error *error) {
    char text[24];
    snprintf(text, sizeof text, "%u", count);
    c.count = text;
    return ask_for_uses(&c, r, uses, error);
}

bool licet_use(const licet_request *request, unsigned count, char *request_id, licet_uses *uses,
               licet_error *error) {
    const call c = {.verb = "use", .request_id = request_id};
    return count_uses(c, request, count, uses, error);
}

bool licet_reserve(const licet_request *request, unsigned count, char *request_id,
                   licet_uses *uses, licet_error *error) {
    const call c = {.verb = "reserve", .request_id = request_id};
    return count_uses(c, request, count, uses, error);
}

bool licet_settle(const licet_request *request, const char *reservation, unsigned count,
                  char *request_id, licet_uses *uses, licet_error *error) {
    const call c = {.verb = "settle", .reservation = reservation, .request_id = request_id};
    return count_uses(c, request, count, uses, error);
}

bool licet_balance(const licet_request *request, licet_uses *uses, licet_error *error) {
    const call c = {.verb = "balance"};
    return ask_for_uses(&c, request, uses, error);
}
