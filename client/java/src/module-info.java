/** The Java client library for licet, a floating-license server. */
module licet {
  exports licet;
}
