// The C++ client library for licet, a floating-license server. It needs C++11 or later, and wraps
// the C library. See licet.h for details.
#ifndef LICET_HPP
#define LICET_HPP

#include <exception>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#include "licet.h"

namespace licet {

// Describes why a call failed or a seat was lost. Use code() in your program's logic, and show
// what() and advice() to the user.
class error : public std::runtime_error {
public:
    explicit error(const licet_error &e) : std::runtime_error(e.message), error_(e) {}
    std::string code() const { return error_.code; }
    std::string advice() const { return error_.advice; }
    // Returns true if the loss is temporary, and licet keeps trying to get the seat back.
    bool temporary() const noexcept { return error_.temporary; }

private:
    licet_error error_;
};

// A request for a seat, with the fields of licet_request. Its strings must stay valid until the
// seat is checked out. Its C callbacks are called with its context, before the corresponding ones
// in licet::callbacks.
struct request : licet_request {
    // cppcheck-suppress uninitDerivedMemberVar ; licet_request() sets all to zero
    explicit request(const char *name, const char *key = nullptr) : licet_request() {
        product = name;
        vendor_key = key;
    }
};

// A position in the queue.
using place = licet_place;

// Callbacks for a seat's events; see licet_request. All except on_wait run on the library's thread,
// and must not throw or close the seat. To stop waiting in the queue, return false from on_wait or
// throw.
struct callbacks {
    std::function<bool(const place &)> on_wait;
    std::function<void(const error &)> on_lost;
    std::function<void()> on_regained;
    std::function<void(int seconds)> on_idle;
    std::function<void(const std::string &message)> on_notice;
};

// A seat, held from construction to destruction. It can be moved, but not copied.
class seat {
public:
    // Checks out a seat, or uses a borrowed one. Throws licet::error on failure.
    explicit seat(const licet_request &wanted, callbacks tell = {})
        : seat(licet_take, wanted, std::move(tell)) {}

    // Activates this machine, and holds its seat; see licet_activate. Throws licet::error on failure.
    static seat activate(const licet_request &wanted, callbacks tell = {}) {
        return seat(licet_activate, wanted, std::move(tell));
    }

    // Returns whether the seat may be used now; see licet_held.
    bool held() const noexcept { return licet_held(get(), nullptr); }

    // Throws licet::error unless the seat is held.
    void check() const {
        licet_error e;
        if (!licet_held(get(), &e)) throw error(e);
    }

    // Reports user activity, so that the seat is not released as idle.
    void active() const noexcept { licet_active(get()); }

    // Returns one of the contract's custom values, or "" if there is no such value.
    std::string value(const std::string &name) const { return detail("value." + name); }

    // Returns whether the seat belongs to a trial.
    bool trial() const { return !detail("trial").empty(); }

    // Returns a detail of the seat, such as "pool" or "resource.0.name" (see licet_detail), or ""
    // if there is no such detail.
    std::string detail(const std::string &name) const {
        for (std::string text(64, 0);;) {
            const int length = licet_detail(get(), name.c_str(), &text[0], text.size());
            const size_t size = length < 0 ? 0 : static_cast<size_t>(length);
            if (size < text.size()) return text.substr(0, size);
            text.resize(size + 1);
        }
    }

    // Releases the seat now instead of in the destructor.
    void close() noexcept { state_.reset(); }

private:
    using taker = licet_seat *(*)(const licet_request *, licet_error *);

    seat(taker take, licet_request wanted, callbacks tell)
        : state_(new state(wanted, std::move(tell))) {
        state_->connect(wanted);
        licet_error e;
        state_->handle.reset(take(&wanted, &e));
        if (state_->thrown) std::rethrow_exception(state_->thrown);
        if (!state_->handle) throw error(e);
    }

    // It lives on the heap, so that the callbacks find it after the seat was moved.
    struct state {
        state(const licet_request &r, callbacks c)
            : plain(r), tell(std::move(c)), handle(nullptr, licet_close) {}

        static state &of(void *context) { return *static_cast<state *>(context); }

        static bool waiting(const place *p, void *context) {
            state &s = of(context);
            try {
                return (!s.plain.on_wait || s.plain.on_wait(p, s.plain.context)) &&
                       (!s.tell.on_wait || s.tell.on_wait(*p));
            } catch (...) {
                s.thrown = std::current_exception();
                return false;
            }
        }
        static void lost(const licet_error *e, void *c) {
            if (of(c).plain.on_lost) of(c).plain.on_lost(e, of(c).plain.context);
            if (of(c).tell.on_lost) of(c).tell.on_lost(error(*e));
        }
        static void regained(void *c) {
            if (of(c).plain.on_regained) of(c).plain.on_regained(of(c).plain.context);
            if (of(c).tell.on_regained) of(c).tell.on_regained();
        }
        static void idle(int seconds, void *c) {
            if (of(c).plain.on_idle) of(c).plain.on_idle(seconds, of(c).plain.context);
            if (of(c).tell.on_idle) of(c).tell.on_idle(seconds);
        }
        static void notice(const char *message, void *c) {
            if (of(c).plain.on_notice) of(c).plain.on_notice(message, of(c).plain.context);
            if (of(c).tell.on_notice) of(c).tell.on_notice(message);
        }

        void connect(licet_request &r) {
            r.context = this;
            r.on_wait = r.on_wait || tell.on_wait ? waiting : nullptr;
            r.on_lost = r.on_lost || tell.on_lost ? lost : nullptr;
            r.on_regained = r.on_regained || tell.on_regained ? regained : nullptr;
            r.on_idle = r.on_idle || tell.on_idle ? idle : nullptr;
            r.on_notice = r.on_notice || tell.on_notice ? notice : nullptr;
        }

        // Only its callbacks and its context are used.
        licet_request plain;
        callbacks tell;
        std::exception_ptr thrown;
        // It is destroyed first, which ends the thread that calls the callbacks.
        std::unique_ptr<licet_seat, void (*)(licet_seat *)> handle;
    };

    licet_seat *get() const noexcept { return state_ ? state_->handle.get() : nullptr; }

    std::unique_ptr<state> state_;
};

// Pass this as days to borrow a seat for as long as the pool and the contract allow.
constexpr unsigned longest = LICET_LONGEST;

// Borrows a seat for the given number of days, during which licet::seat works offline. Returns the
// expiry time (RFC 3339). Throws licet::error on failure.
inline std::string borrow(const licet_request &wanted, unsigned days) {
    licet_error e;
    char expires[LICET_TIME_SIZE];
    if (!licet_borrow(&wanted, days, expires, &e)) throw error(e);
    return expires;
}

// Returns a borrowed seat before it expires. Throws licet::error on failure.
inline void return_borrow(const licet_request &wanted) {
    licet_error e;
    if (!licet_return_borrow(&wanted, &e)) throw error(e);
}

// Moves the user's activated seat to this machine; see licet_move. Returns the expiry time
// (RFC 3339). Throws licet::error on failure.
inline std::string move_seat(const licet_request &wanted, const std::string &from = "") {
    licet_error e;
    char expires[LICET_TIME_SIZE];
    if (!licet_move(&wanted, from.c_str(), expires, &e)) throw error(e);
    return expires;
}

// Writes a request file; see licet_write_request. Throws licet::error on failure.
inline void write_request(const licet_request &wanted, const std::string &file,
                          const std::string &move_from = "") {
    licet_error e;
    if (!licet_write_request(&wanted, file.c_str(), move_from.c_str(), &e)) throw error(e);
}

// Stores the seat in a response file. Returns the expiry time (RFC 3339). Throws licet::error on
// failure.
inline std::string load_response(const licet_request &wanted, const std::string &file) {
    licet_error e;
    char expires[LICET_TIME_SIZE];
    if (!licet_load_response(&wanted, file.c_str(), expires, &e)) throw error(e);
    return expires;
}

// Gives up this machine's seat, and writes a return file. Throws licet::error on failure.
inline void write_return(const licet_request &wanted, const std::string &file) {
    licet_error e;
    if (!licet_write_return(&wanted, file.c_str(), &e)) throw error(e);
}

// Spends uses of a counted product; see licet_use. Throws licet::error on failure.
inline licet_uses use(const licet_request &wanted, unsigned count, char *request_id = nullptr) {
    licet_error e;
    licet_uses uses;
    if (!licet_use(&wanted, count, request_id, &uses, &e)) throw error(e);
    return uses;
}

// Sets uses aside; see licet_reserve. Throws licet::error on failure.
inline licet_uses reserve(const licet_request &wanted, unsigned count, char *request_id = nullptr) {
    licet_error e;
    licet_uses uses;
    if (!licet_reserve(&wanted, count, request_id, &uses, &e)) throw error(e);
    return uses;
}

// Spends some of the reserved uses, and releases the others. Throws licet::error on failure.
inline licet_uses settle(const licet_request &wanted, const std::string &reservation,
                         unsigned count, char *request_id = nullptr) {
    licet_error e;
    licet_uses uses;
    if (!licet_settle(&wanted, reservation.c_str(), count, request_id, &uses, &e)) throw error(e);
    return uses;
}

// Reads the balance, which is not verified. Throws licet::error on failure.
inline licet_uses balance(const licet_request &wanted) {
    licet_error e;
    licet_uses uses;
    if (!licet_balance(&wanted, &uses, &e)) throw error(e);
    return uses;
}

} // namespace licet

#endif
