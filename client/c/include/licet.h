/* The C client library for licet, a floating-license server. The library runs the helper program
 * licet-seat as a child process, which talks to the license server and renews the seat. Ship
 * licet-seat next to your program. All strings are UTF-8, also on Windows.
 *
 * A seat may be used from any thread until licet_close. After a fork, each process has a copy of
 * the seat that stays up to date. The seat is released when the process that checked it out closes
 * it, or when all of the processes have exited.
 *
 * wait() and waitpid(-1, ...) see licet-seat, which runs until licet_close. Wait for your own
 * children by their process ids, and not until no child is left.
 *
 * A process that closes all its file descriptors loses its seat. The library does not touch
 * descriptors that the process opens afterwards. A daemon should therefore close its descriptors
 * first, and then check out its seat. */
#ifndef LICET_H
#define LICET_H

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Describes why a call failed or a seat was lost. Use the code in your program's logic, and show
 * the message and the advice to the user. Every function accepts NULL for its error argument. */
typedef struct licet_error {
    char code[64];
    char message[1024];
    char advice[1024];
    /* True if the loss is temporary, and licet keeps trying to get the seat back. */
    bool temporary;
} licet_error;

/* A position in the queue. */
typedef struct licet_place {
    int position; /* starts at 1 */
    int ahead;    /* the number of requests ahead of this one */
    int estimate; /* the estimated wait in seconds, or -1 if unknown */
    /* Empty, unless an outage delays the request. Show it instead of the position, which is not
     * known then. The text is valid until on_wait returns. */
    const char *message;
} licet_place;

/* A request for a seat. Only the product is required; set the other fields to zero for their
 * defaults. */
typedef struct licet_request {
    const char *product;
    /* Your public key as a vendor, either as PEM or as just its base64 line. With it, only seats
     * from contracts that you signed are accepted. Without it, any license server is trusted. */
    const char *vendor_key;
    /* Your vendor name. If a connection file NAME.licet exists, it is used instead of
     * default.licet. */
    const char *vendor;
    /* The path of a connection file, or a connection string that the user has pasted. By
     * default, the standard locations are searched. */
    const char *connection;
    /* The path of licet-seat. By default, the library looks next to your plug-in or executable, and
     * in its macOS bundle. */
    const char *program;
    /* The expected SHA-256 digest of licet-seat, in hex. Separate several digests with spaces. */
    const char *sha256;

    const char *pool;   /* by default, the license server chooses */
    const char *user;   /* by default, the login name */
    const char *client; /* by default, the host name */
    const char *project;
    const char *cost_centre;
    const char *released;      /* your program's release date, such as 2026-09-01 */
    const char *const *groups; /* the user's groups, terminated by NULL */
    unsigned count;            /* the number of seats; by default 1 */
    unsigned ttl;              /* the lease time in seconds; by default the pool's */

    /* Whether to wait in the queue if no seat is free. Only licet_take waits. */
    bool wait;
    /* Called by licet_take about ten times a second while the request waits. Return false to
     * stop waiting; licet_take then fails with the code "cancelled". */
    bool (*on_wait)(const licet_place *place, void *context);

    /* The following callbacks run on a thread that the library starts, and must not close the seat.
     * They are not called in a forked process, which should poll licet_held instead.
     *
     * on_lost is called when the seat is lost, and on_regained when it is held again. */
    void (*on_lost)(const licet_error *error, void *context);
    void (*on_regained)(void *context);
    /* Called when the seat is idle. It will be released after the given number of seconds, unless
     * you call licet_active. */
    void (*on_idle)(int seconds, void *context);
    /* Called with a message to show to the user: a network outage has begun or is over, or the seat
     * or its license is about to expire. Without this callback, the message is written to standard
     * error. */
    void (*on_notice)(const char *message, void *context);
    /* Passed to every callback. */
    void *context;

    /* The name or number of one particular shared resource, such as a test rig. By default, any
     * free one is checked out. */
    const char *seat;
    /* A label for the job that appears in lists, such as the URL of its CI page. */
    const char *job;
    /* The license key that the buyer has typed. It replaces the connection's token. */
    const char *license_key;
    /* The values that the shared resources must have, each like "bus=can", terminated by NULL. */
    const char *const *where;
} licet_request;

/* A seat that renews itself until it is closed. */
typedef struct licet_seat licet_seat;

/* Checks out a seat, or uses a borrowed one, and holds it until licet_close. Returns NULL on
 * failure. */
licet_seat *licet_take(const licet_request *request, licet_error *error);

/* Activates this machine, and holds its seat like licet_take. Only the first call needs the license
 * server. Later ones return at once with the stored seat, which is then extended in the background.
 * licet_close leaves the machine activated. */
licet_seat *licet_activate(const licet_request *request, licet_error *error);

/* Returns whether the seat may be used now. It normally returns immediately, but waits up to two
 * seconds if a confirmation from licet-seat is overdue, for example after the computer has
 * slept. */
bool licet_held(licet_seat *seat, licet_error *error);

/* Reports user activity, so that the seat is not released as idle. It is cheap enough to call on
 * every key press. */
void licet_active(licet_seat *seat);

/* Copies one of the contract's custom values into text. Returns the value's full length, as
 * snprintf does, or -1 if there is no such value. */
int licet_value(licet_seat *seat, const char *name, char *text, size_t size);

/* Like licet_value, but copies a detail of the seat. Times are in RFC 3339 format. The names are:
 *
 *   pool, lease, count  the seat's pool, its lease number and the number of seats
 *   expires             for a borrowed seat, when it expires
 *   cut_until           during a network outage, the time until which the seat stays valid
 *   trial               present if the seat belongs to a trial
 *   contract_ends       when the contract or pool expires, if it does
 *   days_left           the number of days until contract_ends, rounded up
 *
 * A seat of shared resources, such as test rigs, also has these details, for I from 0 to count - 1:
 *
 *   resource.I.number      the resource's number in its pool
 *   resource.I.name        its name, or its number if it has none
 *   resource.I.value.NAME  one of its values, such as resource.0.value.address */
int licet_detail(licet_seat *seat, const char *name, char *text, size_t size);

/* Releases the seat and frees its memory. This takes at most five seconds. seat may be NULL.
 * Also close a seat that is lost, because the next job may be waiting for its shared resources. */
void licet_close(licet_seat *seat);

/* The buffer size for a time in RFC 3339 format. */
#define LICET_TIME_SIZE 40

/* Pass this as days to borrow a seat for as long as the pool and the contract allow. */
#define LICET_LONGEST 3650u

/* Borrows a seat for the given number of days, during which licet_take works offline. Returns false
 * on failure. Unless expires is NULL, it receives the expiry time (RFC 3339), and must have room
 * for LICET_TIME_SIZE bytes. */
bool licet_borrow(const licet_request *request, unsigned days, char *expires, licet_error *error);

/* Returns a borrowed or activated seat before it expires. The result is false on failure. */
bool licet_return_borrow(const licet_request *request, licet_error *error);

/* The following functions return false on failure, and fill expires as licet_borrow does. */

/* Moves the user's activated seat to this machine. from is the host name of the machine that gives
 * up its seat, and may be NULL if the user has only one. Call licet_activate afterwards. */
bool licet_move(const licet_request *request, const char *from, char *expires, licet_error *error);

/* Writes a request file, to activate a computer without a network or to extend its period. On a
 * connected machine, `licet-seat borrow --for FILE --out RESPONSE` writes the response. Unless
 * move_from is NULL, the user's seat moves here from the machine with that host name. */
bool licet_write_request(const licet_request *request, const char *file, const char *move_from,
                         licet_error *error);

/* Stores the seat in a response file. Call licet_activate afterwards. */
bool licet_load_response(const licet_request *request, const char *file, char *expires,
                         licet_error *error);

/* Gives up this machine's seat, and writes the file for `licet-seat return --for FILE`. */
bool licet_write_return(const licet_request *request, const char *file, licet_error *error);

/* The size of a request id, with its terminator. */
#define LICET_ID_SIZE 65

/* The balance of a counted product after a call. */
typedef struct licet_uses {
    /* The uses that are left, and the further ones that the overdraft allows. */
    long long left, overdraft_left;
    /* The uses that were spent, those of them from the overdraft, and those that are reserved. */
    long long used, overage, reserved;
    /* When further uses arrive (RFC 3339), or empty. */
    char returns[LICET_TIME_SIZE];
    /* After licet_reserve, the secret to pass to licet_settle. */
    char reservation[129];
} licet_uses;

/* Spends uses of a counted product, all or none. uses may be NULL.
 *
 * request_id is NULL, or a buffer of LICET_ID_SIZE bytes that starts as an empty string. After the
 * error outcome_unknown, the uses may have been counted. If the buffer then has an id, repeat the
 * call with it, which never counts twice. Any other result empties the buffer. */
bool licet_use(const licet_request *request, unsigned count, char *request_id, licet_uses *uses,
               licet_error *error);

/* Sets uses aside for the request's ttl, by default for an hour. Call licet_settle afterwards. */
bool licet_reserve(const licet_request *request, unsigned count, char *request_id,
                   licet_uses *uses, licet_error *error);

/* Spends some of the reserved uses, and releases the others. Failed work settles 0. */
bool licet_settle(const licet_request *request, const char *reservation, unsigned count,
                  char *request_id, licet_uses *uses, licet_error *error);

/* Reads the balance, to show it to the user. It is not verified, so decide nothing by it. */
bool licet_balance(const licet_request *request, licet_uses *uses, licet_error *error);

#ifdef __cplusplus
}
#endif

#endif
