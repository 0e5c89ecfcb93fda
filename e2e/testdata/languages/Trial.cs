using System;
using System.Diagnostics;
using System.Linq;
using System.Threading;
using Licet;

// The application of TestLanguages, which explains its commands.
internal sealed class Trial : IProgress<Place>
{
    private readonly Request request = new Request("cad")
    {
        Pool = Setting(),
        User = Setting(),
        VendorKey = Setting(),
        Connection = Setting(),
        Program = Setting(),
        Sha256 = Setting(),
    };

    private CancellationTokenSource cancel;
    private Seat seat;

    public void Report(Place place)
    {
        Console.WriteLine("waiting " + (place.Message ?? place.Position.ToString()));
        cancel?.Cancel();
    }

    private static void Main()
    {
        var trial = new Trial();
        for (string command; (command = Console.ReadLine()) != null;)
        {
            try
            {
                trial.Obey(command);
            }
            catch (LicetException e)
            {
                Tell("error", e);
            }
            catch (OperationCanceledException)
            {
                Console.WriteLine("error cancelled");
            }
        }
    }

    private static string Setting()
    {
        string line = Console.ReadLine();
        return line.Length == 0 ? null : line;
    }

    private static void Tell(string word, LicetException e) => Console.WriteLine(
        $"{word} {e.Code} {(e.IsTemporary ? "temporary" : "final")}|{e.Message}|{e.Advice}");

    private static void Spend(Request export)
    {
        Uses used = Uses.Use(export, 3), reserved = Uses.Reserve(export, 5);
        Uses settled = Uses.Settle(export, reserved.Reservation, 2);
        Console.WriteLine($"spent {used.Left} {reserved.Reserved} {settled.Used} {Uses.Balance(export).Left}");
    }

    private void Obey(string command)
    {
        switch (command)
        {
            case "take":
            case "wait":
            case "cancel":
                request.Wait = command != "take";
                cancel = command == "cancel" ? new CancellationTokenSource() : null;
                seat = Seat.TakeAsync(request, this, cancel?.Token ?? CancellationToken.None)
                    .GetAwaiter().GetResult();
                seat.Lost += (sender, e) => Tell("lost", e);
                seat.Regained += (sender, e) => Console.WriteLine("regained");
                seat.Idle += (sender, left) =>
                    Console.WriteLine(left > TimeSpan.Zero ? "idle soon" : "idle never");
                seat.Notice += (sender, message) => Console.WriteLine("notice " + message);
                Console.WriteLine("held");
                break;
            case "check":
                seat.Check();
                Console.WriteLine(seat.BorrowedUntil == null ? "held" : "held borrowed");
                break;
            case "cut":
                Console.WriteLine("cut " + (seat.CutUntil?.ToString("o") ?? "none"));
                break;
            case "value":
                string edition;
                seat.Values.TryGetValue("edition", out edition);
                Console.WriteLine("value " + edition);
                break;
            case "active":
                seat.ReportActivity();
                break;
            case "borrow":
                Console.WriteLine("borrowed " + Seat.Borrow(request, 2).ToString("o"));
                break;
            case "activate":
                Console.WriteLine("borrowed " + Seat.Borrow(request, Seat.Longest).ToString("o"));
                break;
            case "contract":
                Console.WriteLine((seat.IsTrial ? "trial " : "bought ") +
                    (seat.ContractEnds?.ToString("o") ?? "none"));
                break;
            case "return":
                Seat.ReturnBorrow(request);
                Console.WriteLine("returned");
                break;
            case "spend":
                Spend(new Request("export")
                {
                    Pool = Setting(), VendorKey = Setting(), Connection = Setting(), Program = Setting(),
                });
                break;
            case "start":
                seat = Seat.ActivateAsync(request).GetAwaiter().GetResult();
                seat.Lost += (sender, e) => Tell("lost", e);
                Console.WriteLine("held");
                break;
            case "move":
                Console.WriteLine("borrowed " + Seat.Move(request, Setting()).ToString("o"));
                break;
            case "write-request":
                Seat.WriteRequest(request, Setting(), Setting());
                Console.WriteLine("written");
                break;
            case "load-response":
                Console.WriteLine("borrowed " + Seat.LoadResponse(request, Setting()).ToString("o"));
                break;
            case "write-return":
                Seat.WriteReturn(request, Setting());
                Console.WriteLine("written");
                break;
            case "spawn":
                Process.Start(new ProcessStartInfo("sleep", "600") { UseShellExecute = false });
                Console.WriteLine("spawned");
                break;
            case "settings":
                request.Vendor = "acme";
                request.Client = "ws-9";
                request.Project = "bridge";
                request.CostCentre = "4711";
                request.Released = new DateTime(2026, 9, 1);
                request.Groups.Add("design");
                request.Groups.Add("lyon");
                request.Count = 2;
                request.Ttl = TimeSpan.FromSeconds(77);
                break;
            case "where":
                request.Where.Add("bus=can");
                request.Where.Add("bus=wifi");
                break;
            case "rig-b":
                request.Seat = "rig-b";
                request.Job = "nightly 7";
                break;
            case "typo":
                request.LicenseKey = "ABC";
                break;
            case "three":
                request.Seat = null;
                request.Count = 3;
                break;
            case "resources":
                Console.WriteLine("resources " + string.Concat(seat.Resources.Select(x =>
                    $"{x.Number}/{x.Name}/{(x.Values.ContainsKey("address") ? x.Values["address"] : "")};")));
                break;
            case "deaf":
                seat = Seat.Take(request);
                break;
            case "listen":
                seat.Notice += (sender, message) => Console.WriteLine("notice " + message);
                break;
            case "close":
                seat.Dispose();
                Console.WriteLine("closed");
                break;
        }
    }
}
