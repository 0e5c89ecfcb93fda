using System;
using System.ComponentModel;
using System.Diagnostics;
using System.IO;
using System.Text;
using System.Threading;
using System.Threading.Tasks;

namespace Licet
{
    /// <summary>One run of licet-seat, and what it has said so far.</summary>
    internal sealed class Child : IDisposable
    {
        // How long an overdue confirmation is waited for, and how long a return may take.
        private const int GraceMs = 2000;
        private const int CloseMs = 5000;

        private static readonly Stopwatch Steady = Stopwatch.StartNew();

        private readonly Process process;
        private readonly Stream input;

        // It guards the fields below it.
        private readonly object gate = new object();
        private Task writing;
        private Line grant;
        private LicetException loss;
        private Place place;
        private long deadline;
        private long? grace;
        private long nextActivity;
        private long idleIn;
        private string notice;
        private bool ended;
        private bool closed;

        private Child(Process started, byte[] request)
        {
            process = started;
            input = process.StandardInput.BaseStream;
            writing = Task.FromResult(0);
            Write(request);
            StreamReader output = process.StandardOutput;
            new Thread(() => Read(output)) { IsBackground = true, Name = "licet" }.Start();
        }

        /// <summary>The last line that granted something.</summary>
        public Line Grant => Volatile.Read(ref grant);

        public bool Ended => Volatile.Read(ref ended);

        public bool Closed => Volatile.Read(ref closed);

        /// <summary>Starts a child, and waits until it grants the request.</summary>
        public static Child Ask(Call call, Request request,
            IProgress<Place> progress, CancellationToken cancellation)
        {
            if (request == null)
            {
                throw new ArgumentNullException(nameof(request));
            }

            cancellation.ThrowIfCancellationRequested();
            byte[] line = request.Encode(call);
            var child = new Child(Launcher.Start(request), line);
            try
            {
                child.AwaitGrant(call, progress, cancellation);
                return child;
            }
            catch
            {
                child.Dispose();
                throw;
            }
        }

        /// <summary>Waits up to a second. Returns the seconds of an idle warning, or 0.</summary>
        public long AwaitNews()
        {
            lock (gate)
            {
                Monitor.Wait(gate, ended || notice != null ? 0 : 1000);
                long seconds = idleIn;
                idleIn = 0;
                return seconds;
            }
        }

        /// <summary>Returns the latest notice once, or null.</summary>
        public string TakeNotice() => Interlocked.Exchange(ref notice, null);

        /// <summary>Returns why the seat can't be used now, or null if it can.</summary>
        public LicetException Verdict()
        {
            lock (gate)
            {
                while (loss == null)
                {
                    if (Confirmed())
                    {
                        return null;
                    }

                    grace = grace ?? Steady.ElapsedMilliseconds + GraceMs;
                    if (Steady.ElapsedMilliseconds >= grace)
                    {
                        return new LicetException("unconfirmed",
                            "The seat was not confirmed in time.",
                            "Check your network, and that licet-seat is not suspended.", true);
                    }

                    Monitor.Wait(gate, 50);
                }

                // Each caller throws one of its own.
                return new LicetException(loss.Code, loss.Message, loss.Advice, loss.IsTemporary)
                {
                    RequestId = loss.RequestId,
                };
            }
        }

        public void ReportActivity()
        {
            lock (gate)
            {
                if (!closed && writing.IsCompleted && Steady.ElapsedMilliseconds >= nextActivity)
                {
                    nextActivity = Steady.ElapsedMilliseconds + 1000;
                    Write(Encoding.UTF8.GetBytes("active\n"));
                }
            }
        }

        public void Dispose()
        {
            lock (gate)
            {
                if (closed)
                {
                    return;
                }

                closed = true;
                loss = Returned();
                Monitor.PulseAll(gate);
                Write(Encoding.UTF8.GetBytes("close\n"));
            }

            try
            {
                if (!process.WaitForExit(CloseMs))
                {
                    process.Kill();
                }
            }
            catch (Exception e) when (e is InvalidOperationException || e is Win32Exception)
            {
                // It ended just now.
            }

            // Process leaves the streams that were asked for to the garbage collector.
            Then(input.Dispose);
            process.Dispose();
        }

        private static LicetException Returned() =>
            new LicetException("closed", "The seat was released.", "Check out a new seat.");

        private void AwaitGrant(
            Call call, IProgress<Place> progress, CancellationToken cancellation)
        {
            for (Place told = null; ; progress?.Report(told))
            {
                lock (gate)
                {
                    while (grant == null && loss == null && place == told)
                    {
                        cancellation.ThrowIfCancellationRequested();
                        Monitor.Wait(gate, 100);
                    }

                    if (grant != null)
                    {
                        return;
                    }

                    if (loss != null)
                    {
                        throw call.ExplainTooOld(Verdict());
                    }

                    told = place;
                }
            }
        }

        private bool Confirmed() => Steady.ElapsedMilliseconds < deadline &&
            DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() < grant.Number("until");

        private void Write(byte[] line)
        {
            Then(() =>
            {
                input.Write(line, 0, line.Length);
                input.Flush();
            });
        }

        // The input is used on another thread, so that a child that is stopped blocks nobody.
        private void Then(Action use)
        {
            writing = writing.ContinueWith(
                before =>
                {
                    try
                    {
                        use();
                    }
                    catch (Exception e) when (e is IOException || e is ObjectDisposedException)
                    {
                        // The child has ended, which shows when reading.
                    }
                },
                CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default);
        }

        private void Read(TextReader output)
        {
            try
            {
                using (output)
                {
                    for (string text; (text = output.ReadLine()) != null;)
                    {
                        Hear(new Line(text));
                    }
                }
            }
            catch (Exception e) when (e is IOException || e is ObjectDisposedException)
            {
                // The same as the end of the pipe.
            }

            lock (gate)
            {
                ended = true;
                if (loss == null || loss.IsTemporary)
                {
                    loss = new LicetException("program_ended",
                        "The license helper licet-seat has exited.",
                        "Restart the application.");
                }

                Monitor.PulseAll(gate);
            }
        }

        private void Hear(Line line)
        {
            lock (gate)
            {
                switch (closed ? null : line.Word)
                {
                    case "held":
                    case "borrowed":
                    case "returned":
                    case "written":
                    case "uses":
                        grant = line;
                        loss = null;
                        deadline = Steady.ElapsedMilliseconds + line.Number("for");
                        grace = Confirmed() ? null : grace;
                        break;
                    case "lost":
                    case "error":
                        loss = new LicetException(
                            line["code"], line["message"], line["advice"], line["retry"] == "1")
                        {
                            RequestId = line["request_id"],
                        };
                        break;
                    case "waiting":
                        place = new Place(line);
                        break;
                    case "idle":
                        idleIn = line.Number("in");
                        break;
                    case "notice":
                        notice = line["message"];
                        break;
                    case "closed":
                        loss = Returned();
                        break;
                }

                Monitor.PulseAll(gate);
            }
        }
    }
}
