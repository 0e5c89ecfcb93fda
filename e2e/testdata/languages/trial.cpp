// The application of TestLanguages, which explains its commands.
#include <cstdlib>
#include <iostream>
#include <licet.hpp>
#include <vector>

#include "server.h"

static void say(const std::string &line) { std::cout << line + "\n" << std::flush; }

static void tell(const std::string &word, const licet::error &e) {
    say(word + " " + e.code() + (e.temporary() ? " temporary|" : " final|") + e.what() + "|" +
        e.advice());
}

// The context of C's callbacks is the command.
static std::string &command_in(void *context) { return *static_cast<std::string *>(context); }

// It sets the callbacks of C, and leaves those of C++ alone.
static licet::seat take_plainly(licet::request request, const std::string &command) {
    static int told;
    static std::string context;
    context = command;
    request.context = &context;
    request.on_wait = [](const licet_place *place, void *c) {
        std::string text = *place->message ? place->message : std::to_string(place->position);
        if (told != place->position) say("waiting " + text);
        told = place->position;
        return command_in(c) != "cancel";
    };
    request.on_lost = [](const licet_error *e, void *c) {
        if (command_in(c) == context) tell("lost", licet::error(*e));
    };
    request.on_regained = [](void *c) {
        if (command_in(c) == context) say("regained");
    };
    request.on_idle = [](int seconds, void *c) {
        if (command_in(c) == context) say(seconds > 0 ? "idle soon" : "idle never");
    };
    request.on_notice = [](const char *message, void *c) {
        if (command_in(c) == context) say(std::string("notice ") + message);
    };
    request.wait = command != "take";
    return licet::seat(request);
}

static licet::seat take(licet::request request, const std::string &command) {
    int told = 0;
    licet::callbacks callbacks;
    callbacks.on_wait = [&](const licet::place &place) {
        std::string text = *place.message ? place.message : std::to_string(place.position);
        if (told != place.position) say("waiting " + text);
        told = place.position;
        return command != "cancel";
    };
    callbacks.on_lost = [](const licet::error &e) { tell("lost", e); };
    callbacks.on_regained = [] { say("regained"); };
    callbacks.on_idle = [](int seconds) { say(seconds > 0 ? "idle soon" : "idle never"); };
    callbacks.on_notice = [](const std::string &message) { say("notice " + message); };
    request.wait = command != "take";
    if (command == "start") return licet::seat::activate(request, callbacks);
    return licet::seat(request, callbacks);
}

static std::string resources(const licet::seat &seat) {
    std::string all;
    for (int i = 0;; i++) {
        const std::string prefix = "resource." + std::to_string(i) + ".";
        if (seat.detail(prefix + "number").empty()) return all;
        all += seat.detail(prefix + "number") + "/" + seat.detail(prefix + "name") + "/" +
               seat.detail(prefix + "value.address") + ";";
    }
}

static std::string argument() {
    std::string line;
    std::getline(std::cin, line);
    return line;
}

static void spend(licet::request request) {
    request.product = "export";
    const licet_uses used = licet::use(request, 3), reserved = licet::reserve(request, 5);
    const licet_uses settled = licet::settle(request, reserved.reservation, 2);
    say("spent " + std::to_string(used.left) + " " + std::to_string(reserved.reserved) + " " +
        std::to_string(settled.used) + " " + std::to_string(licet::balance(request).left));
}

int main(int argc, char **) {
    licet::request request("cad");
    const char **fields[] = {&request.pool,       &request.user,    &request.vendor_key,
                             &request.connection, &request.program, &request.sha256};
    std::string settings[6];
    for (int i = 0; i < 6; i++) {
        std::getline(std::cin, settings[i]);
        if (!settings[i].empty()) *fields[i] = settings[i].c_str();
    }
    // Each seat is moved into it.
    std::vector<licet::seat> seats;
    for (std::string command; std::getline(std::cin, command);) {
        try {
            if (command == "take" || command == "wait" || command == "cancel" || command == "start") {
                seats.push_back(argc > 1 ? take_plainly(request, command) : take(request, command));
                say("held");
            } else if (command == "check") {
                seats.back().check();
                say(seats.back().detail("expires").empty() ? "held" : "held borrowed");
            } else if (command == "cut") {
                const std::string until = seats.back().detail("cut_until");
                say("cut " + (until.empty() ? "none" : until));
            } else if (command == "value") {
                say("value " + seats.back().value("edition"));
            } else if (command == "active") {
                seats.back().active();
            } else if (command == "borrow") {
                say("borrowed " + licet::borrow(request, 2));
            } else if (command == "activate") {
                say("borrowed " + licet::borrow(request, licet::longest));
            } else if (command == "contract") {
                const std::string ends = seats.back().detail("contract_ends");
                say((seats.back().trial() ? "trial " : "bought ") + (ends.empty() ? "none" : ends));
            } else if (command == "return") {
                licet::return_borrow(request);
                say("returned");
            } else if (command == "move") {
                say("borrowed " + licet::move_seat(request, argument()));
            } else if (command == "write-request") {
                const std::string file = argument();
                licet::write_request(request, file, argument());
                say("written");
            } else if (command == "load-response") {
                say("borrowed " + licet::load_response(request, argument()));
            } else if (command == "write-return") {
                licet::write_return(request, argument());
                say("written");
            } else if (command == "spend") {
                spend(request);
            } else if (command == "spawn") {
                say(std::system("sleep 600 &") == 0 ? "spawned" : "spawned nothing");
            } else if (command == "reopen") {
                reopen();
                say("reopened");
            } else if (command == "inspect") {
                say(inspect());
            } else if (command == "settings") {
                static const char *const groups[] = {"design", "lyon", nullptr};
                request.vendor = "acme", request.client = "ws-9", request.project = "bridge";
                request.cost_centre = "4711", request.released = "2026-09-01";
                request.groups = groups, request.count = 2, request.ttl = 77;
            } else if (command == "rig-b") {
                request.seat = "rig-b", request.job = "nightly 7";
            } else if (command == "where") {
                static const char *const where[] = {"bus=can", "bus=wifi", nullptr};
                request.where = where;
            } else if (command == "typo") {
                request.license_key = "ABC";
            } else if (command == "three") {
                request.seat = nullptr, request.count = 3;
            } else if (command == "resources") {
                say("resources " + resources(seats.back()));
            } else if (command == "close") {
                seats.clear();
                say("closed");
            }
        } catch (const licet::error &e) {
            tell("error", e);
        }
    }
}
