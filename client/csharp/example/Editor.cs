using System;
using Licet;

// An example editor that waits for a seat, and echoes your input while it holds the seat.
// The argument is the vendor's public key. A real program would have the key built in.
internal static class Editor
{
    private static int Main(string[] args)
    {
        string key = args.Length > 0 ? args[0] : null;
        var request = new Request("editor") { VendorKey = key, Wait = true };
        var queue = new Progress<Place>(
            p => Console.WriteLine(p.Message ?? $"You are number {p.Position}."));
        try
        {
            using (Seat seat = Seat.Take(request, queue))
            {
                seat.Lost += (sender, loss) => Show(loss);
                for (string line; (line = Console.ReadLine()) != null;)
                {
                    seat.ReportActivity();
                    Console.WriteLine(seat.IsHeld ? line : "Paused: there is no seat.");
                }
            }

            return 0;
        }
        catch (LicetException e)
        {
            Show(e);
            return 1;
        }
    }

    private static void Show(LicetException e) => Console.WriteLine("{0} {1}", e.Message, e.Advice);
}
