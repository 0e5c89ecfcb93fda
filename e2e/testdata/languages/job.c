/* A Windows program for `licet-seat run`. Its first argument says what it does:
 *   breakaway        starts a helper that leaves its job, as updaters do
 *   escape           leaves a helper behind that has broken away, as Git Bash does with each command
 *   logoff           tells licet that the session ends, and succeeds if licet delays that
 *   console COMMAND  runs the command in a new console, and ends as that does
 *   window           opens a window, and ends once licet has left the console to it */
#include <string.h>
#include <windows.h>

static int run(char *command, DWORD flags) {
    STARTUPINFOA startup = {.cb = sizeof startup};
    PROCESS_INFORMATION started;
    DWORD code = 1;
    if (!CreateProcessA(NULL, command, NULL, NULL, FALSE, flags, NULL, NULL, &startup, &started)) return 1;
    WaitForSingleObject(started.hProcess, INFINITE);
    GetExitCodeProcess(started.hProcess, &code);
    return (int)code;
}

int main(int argc, char **argv) {
    DWORD attached[4];
    if (argc == 3) return run(argv[2], CREATE_NEW_CONSOLE);
    if (strcmp(argv[1], "breakaway") == 0) {
        char helper[] = "cmd /c exit 0";
        return run(helper, CREATE_BREAKAWAY_FROM_JOB);
    }
    if (strcmp(argv[1], "escape") == 0) {
        char helper[] = "job.exe linger";
        STARTUPINFOA startup = {.cb = sizeof startup};
        PROCESS_INFORMATION started;
        return !CreateProcessA(NULL, helper, NULL, NULL, FALSE, CREATE_BREAKAWAY_FROM_JOB, NULL, NULL, &startup, &started);
    }
    if (strcmp(argv[1], "linger") == 0) {
        Sleep(2000);
        return !CreateDirectoryA("lingered", NULL);
    }
    if (strcmp(argv[1], "logoff") == 0) {
        HWND licet = FindWindowA("licet-session", NULL);
        if (!licet || !SendMessageA(licet, WM_QUERYENDSESSION, 0, 0)) return 2;
        return SendMessageTimeoutA(licet, WM_ENDSESSION, TRUE, 0, SMTO_NORMAL, 1000, NULL) != 0;
    }
    if (GetConsoleProcessList(attached, 4) != 2) return 2;
    if (!CreateWindowA("STATIC", "cad", WS_OVERLAPPEDWINDOW | WS_VISIBLE, 0, 0, 99, 99, NULL, NULL, NULL, NULL)) return 3;
    for (int i = 0; i < 600; i++) {
        if (GetConsoleProcessList(attached, 4) == 1) return 0;
        Sleep(100);
    }
    return 4;
}
