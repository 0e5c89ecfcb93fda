/* Seats of a licet cluster for programs in C. The program licet-seat, which you ship beside yours,
 * runs as a child process and does the talking. All texts are UTF-8, on Windows too.
 *
 * Any thread may use a seat until licet_close. After a fork, each process has a copy that stays
 * true. The seat is returned when the process that took it closes it, or when all have ended.
 *
 * A process that closes all its descriptors has no seat any more, and its new descriptors are left
 * alone. So a server closes them first, and takes its seat then. */
#ifndef LICET_H
#define LICET_H

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Why there is no seat. Decide by the code, and show people the message and the advice.
 * Every function accepts NULL in place of an error. */
typedef struct licet_error {
    char code[64];
    char message[1024];
    char advice[1024];
    /* The seat is lost, but licet keeps asking for it. */
    bool temporary;
} licet_error;

/* A place in the queue. */
typedef struct licet_place {
    int position; /* 1 is the first */
    int ahead;
    int estimate; /* in seconds, or -1 if nobody knows */
} licet_place;

/* What to ask for. Only the product is required; leave the rest zero. */
typedef struct licet_request {
    const char *product;
    /* Your public key: PEM, or its line of base64. Without it, any server is believed. */
    const char *vendor_key;
    /* Your name, which prefers the connection file NAME.licet to default.licet. */
    const char *vendor;
    /* A connection file to use instead of those in the usual places. */
    const char *connection;
    /* The path of licet-seat, if it is not beside your plug-in or executable, nor in its bundle. */
    const char *program;
    /* The SHA-256 that licet-seat must have, in hex; or several, with spaces between them. */
    const char *sha256;

    const char *pool;
    const char *user;   /* the login by default */
    const char *client; /* the host's name by default */
    const char *project;
    const char *cost_centre;
    const char *released;      /* the date of your release, as in 2026-09-01 */
    const char *const *groups; /* ends with NULL */
    unsigned count;
    unsigned ttl; /* in seconds */

    /* Wait in the queue if no seat is free. A borrow can't wait, and fails at once. */
    bool wait;
    /* licet_take calls this about ten times a second while it is in the queue. Return false to
     * cancel, which gives the error "cancelled". */
    bool (*on_wait)(const licet_place *place, void *context);

    /* If you set one of these, a thread of the library calls them. They must not close the seat.
     * A forked process has no such thread, and asks licet_held. */
    void (*on_lost)(const licet_error *error, void *context);
    void (*on_regained)(void *context);
    /* The seat will be taken back in so many seconds, unless you call licet_active. */
    void (*on_idle)(int seconds, void *context);
    /* A sentence for the user: the site is cut off, the seat will soon end, or all is well again.
     * Without this callback, it goes to standard error. */
    void (*on_notice)(const char *message, void *context);
    void *context;
} licet_request;

typedef struct licet_seat licet_seat;

/* Takes a seat, or uses a borrowed one, and keeps it until licet_close. Returns NULL on failure. */
licet_seat *licet_take(const licet_request *request, licet_error *error);

/* Says whether the seat may be used now. It answers at once, except that it waits up to two seconds
 * for a confirmation that is overdue, as after a sleep. */
bool licet_held(licet_seat *seat, licet_error *error);

/* Reports that the user did something. It is cheap enough for every key press. */
void licet_active(licet_seat *seat);

/* Copies one of the vendor's values from the contract. Returns its full length, as snprintf does,
 * or -1 if there is no such value. */
int licet_value(licet_seat *seat, const char *name, char *text, size_t size);

/* The same for the seat's "pool", "lease" and "count", for when a borrowed seat "expires", and for
 * "cut_until": while the site is cut off, the time until which the seat lasts (RFC 3339).
 * A trial's seat has "trial". If its contract or pool has an end, a seat has "contract_ends"
 * (RFC 3339) and "days_left", rounded up. */
int licet_detail(licet_seat *seat, const char *name, char *text, size_t size);

/* Returns the seat and frees it, within five seconds. It accepts NULL. */
void licet_close(licet_seat *seat);

#define LICET_TIME_SIZE 40

/* As the days of a borrow: as many as the pool and the contract allow. */
#define LICET_LONGEST 3650u

/* Borrows a seat, so that licet_take needs no network for so many days. Unless expires is NULL, it
 * gets the end of the borrow (RFC 3339), and must have room for LICET_TIME_SIZE bytes. */
bool licet_borrow(const licet_request *request, unsigned days, char *expires, licet_error *error);

/* Gives a borrowed seat back early. */
bool licet_return_borrow(const licet_request *request, licet_error *error);

#ifdef __cplusplus
}
#endif

#endif
