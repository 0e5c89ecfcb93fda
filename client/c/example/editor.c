/* An example editor that waits for a seat, and echoes your input while it holds the seat.
 * The argument is the vendor's public key. A real program would have the key built in. */
#include <licet.h>
#include <signal.h>
#include <stdio.h>

static volatile sig_atomic_t interrupted;

static void interrupt(int number) { interrupted = number; }

static bool waiting(const licet_place *place, void *shown) {
    int state = *place->message ? -1 : place->position;
    if (*(int *)shown != state && state < 0) puts(place->message);
    if (*(int *)shown != state && state > 0) printf("You are number %d.\n", state);
    fflush(stdout);
    *(int *)shown = state;
    return !interrupted;
}

static void lost(const licet_error *error, void *context) {
    (void)context;
    printf("%s %s\n", error->message, error->advice);
}

int main(int argc, char **argv) {
    int shown = 0;
    licet_request request = {.product = "editor", .vendor_key = argc > 1 ? argv[1] : NULL,
                             .wait = true, .on_wait = waiting, .on_lost = lost, .context = &shown};
    licet_error error;
    signal(SIGINT, interrupt);
    licet_seat *seat = licet_take(&request, &error);
    signal(SIGINT, SIG_DFL);
    if (!seat) {
        lost(&error, NULL);
        return 1;
    }
    char line[256];
    while (fgets(line, sizeof line, stdin)) {
        licet_active(seat);
        fputs(licet_held(seat, NULL) ? line : "Paused: there is no seat.\n", stdout);
    }
    licet_close(seat);
    return 0;
}
