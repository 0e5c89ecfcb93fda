// An example editor that waits for a seat, and echoes your input while it holds the seat.
// The argument is the vendor's public key. A real program would have the key built in.
#include <iostream>
#include <licet.hpp>

static void show(const licet::error &e) { std::cout << e.what() << ' ' << e.advice() << '\n'; }

int main(int argc, char **argv) {
    licet::request request("editor", argc > 1 ? argv[1] : nullptr);
    request.wait = true;
    std::string shown;
    licet::callbacks tell;
    tell.on_wait = [&shown](const licet::place &place) {
        std::string text = place.message;
        if (text.empty()) text = "You are number " + std::to_string(place.position) + ".";
        if (shown != text) std::cout << text << '\n';
        std::cout.flush();
        shown = text;
        return true;
    };
    tell.on_lost = show;
    try {
        licet::seat seat(request, tell);
        for (std::string line; std::getline(std::cin, line);) {
            seat.active();
            std::cout << (seat.held() ? line : "Paused: there is no seat.") << '\n';
        }
    } catch (const licet::error &e) {
        show(e);
        return 1;
    }
}
