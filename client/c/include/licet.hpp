// Seats of a licet cluster for programs in C++11 and later. licet.h explains the details.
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

// Why there is no seat. Decide by code(), and show people what() and advice().
class error : public std::runtime_error {
public:
    explicit error(const licet_error &e) : std::runtime_error(e.message), error_(e) {}
    std::string code() const { return error_.code; }
    std::string advice() const { return error_.advice; }
    // The seat is lost, but licet keeps asking for it.
    bool temporary() const noexcept { return error_.temporary; }

private:
    licet_error error_;
};

// What to ask for: the fields of licet_request, whose texts must live until the seat is taken.
// Its callbacks are called with its context, as in C, and before those of licet::callbacks.
struct request : licet_request {
    // cppcheck-suppress uninitDerivedMemberVar ; licet_request() sets all to zero
    explicit request(const char *name, const char *key = nullptr) : licet_request() {
        product = name;
        vendor_key = key;
    }
};

using place = licet_place;

// What a seat tells you. All but on_wait run on the library's thread, and must neither throw nor
// close the seat. on_wait cancels by returning false, or by throwing.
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
    // Throws error if there is no seat.
    explicit seat(licet_request wanted, callbacks tell = {}) : state_(new state(wanted, std::move(tell))) {
        state_->connect(wanted);
        licet_error e;
        state_->handle.reset(licet_take(&wanted, &e));
        if (state_->thrown) std::rethrow_exception(state_->thrown);
        if (!state_->handle) throw error(e);
    }

    bool held() const noexcept { return licet_held(get(), nullptr); }

    // Throws error unless the seat is held.
    void check() const {
        licet_error e;
        if (!licet_held(get(), &e)) throw error(e);
    }

    // Reports that the user did something.
    void active() const noexcept { licet_active(get()); }

    // One of the vendor's values from the contract, or "".
    std::string value(const std::string &name) const { return detail("value." + name); }

    // Whether the seat is a trial's.
    bool trial() const { return !detail("trial").empty(); }

    // The seat's "pool", "contract_ends", "days_left" and so on (see licet_detail); or "".
    std::string detail(const std::string &name) const {
        for (std::string text(64, 0);;) {
            const int length = licet_detail(get(), name.c_str(), &text[0], text.size());
            const size_t size = length < 0 ? 0 : static_cast<size_t>(length);
            if (size < text.size()) return text.substr(0, size);
            text.resize(size + 1);
        }
    }

    // Returns the seat before the destructor does.
    void close() noexcept { state_.reset(); }

private:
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

// As the days of a borrow: as many as the pool and the contract allow.
constexpr unsigned longest = LICET_LONGEST;

// Borrows a seat, so that a seat needs no network for so many days. Returns the end (RFC 3339).
inline std::string borrow(const licet_request &wanted, unsigned days) {
    licet_error e;
    char expires[LICET_TIME_SIZE];
    if (!licet_borrow(&wanted, days, expires, &e)) throw error(e);
    return expires;
}

// Gives a borrowed seat back early.
inline void return_borrow(const licet_request &wanted) {
    licet_error e;
    if (!licet_return_borrow(&wanted, &e)) throw error(e);
}

} // namespace licet

#endif
